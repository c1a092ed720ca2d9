import { shopOf } from './versions.ts';

export default shopOf('new');
