import { till } from './till.ts';

export default till(1, { waitMs: 1_500 });
