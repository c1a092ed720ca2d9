import { contract } from 'flotilla';
import { z } from 'zod';

const By = z.object({ by: z.string() });

export const Greeter = contract('greeter', { version: 1, queries: { greet: { output: By } } });

/** The knowledge of a process about an instance of another service. */
const Known = z.object({ endpoint: z.string(), breaker: z.string() });

/** Has guests greeted by any greeter, and lists the greeters that it knows. */
export const Desk = contract('desk', {
	version: 1,
	queries: { greet: { output: By }, greeters: { output: z.array(Known) } },
});
