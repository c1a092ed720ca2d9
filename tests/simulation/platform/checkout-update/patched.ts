import { shopVersion } from './versions.ts';

export default shopVersion((s) => s.patched('screening'));
