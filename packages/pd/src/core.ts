/** The core of PD, which is all that an embedded database loads at its start. */
import type { ManagementModule } from './leading.ts';

export { parsePdConfig } from './config/config.ts';
export type { PdConfig } from './config/items.ts';
export { startPd } from './pd.ts';
export type { Pd, PdOptions } from './pd-api.ts';
export type { ManagementModule };

export const loadManagement: ManagementModule['load'] = async () => (await import('./management.ts')).MANAGEMENT.load();
