import { till } from './till.ts';

export default till(2, { waitMs: 1_500, keepsOldJobs: true });
