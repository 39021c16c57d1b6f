import { testEachScenario } from './scenario-runs.ts';

testEachScenario(true);
