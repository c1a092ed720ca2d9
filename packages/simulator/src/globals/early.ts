// A scenario imports the packages of its app before the first run, and CommonJS copies functions as it loads:
// `const { randomBytes } = require('node:crypto')`. These patches are therefore in place from the import of the simulator on.
// They change nothing outside of simulated processes.

import { syncBuiltinESMExports } from 'node:module';
import { countReads } from './background-reads.ts';
import { patchHomeFiles } from './home-files.ts';
import { Patches } from './patch.ts';
import { patchRandomness } from './randomness.ts';

const patches = new Patches();
countReads(patches);
patchHomeFiles(patches);
patchRandomness(patches, process.getBuiltinModule('node:crypto'));
syncBuiltinESMExports();
