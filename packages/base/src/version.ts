/** The version of this build. Its only source is the `package.json` at the root of the repository. */
import manifest from '../../../package.json' with { type: 'json' };

export const VERSION: string = manifest.version;
