import { contract } from 'flotilla';
import { z } from 'zod';

/** Responds after the given time. */
export const Sleeper = contract('sleeper', {
	version: 1,
	queries: { sleep: { input: z.object({ ms: z.int() }) } },
});
