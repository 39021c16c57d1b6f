/** `npm run sim`. The commands are loaded after the hook that makes the product's thresholds variable. */
import './runner/thresholds.ts';

await import('./runner/commands.ts');
