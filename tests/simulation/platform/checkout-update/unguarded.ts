import { shopVersion } from './versions.ts';

export default shopVersion(() => true);
