import type { Subject } from '../harness/subject.ts';

/** The number of calls in one operation, so that the harness adds little to each. */
export const CALLS_AT_ONCE = 100;

export class Next {
	runs = 0;

	async respond(n: number): Promise<number> {
		this.runs++;
		return n + 1;
	}
}

/** The same calls without policies. */
export async function start(): Promise<Subject<number>> {
	const next = new Next();
	return {
		operationsAtOnce: CALLS_AT_ONCE,
		operate: async (n) => {
			let response = n;
			for (let count = 0; count < CALLS_AT_ONCE; count++) response = await next.respond(response);
			return response;
		},
		isRight: (n, response) => response === n + CALLS_AT_ONCE,
		handlerRuns: () => next.runs,
	};
}
