import type { Subject } from '../harness/subject.ts';
import type { Scratch } from '../load/scratch.ts';

/** How many messages a system handles at once. */
export const workers = 64;

/** A message queue with its consumer. */
export interface Queue {
	/** Resolves when the message is on the disk. */
	send(n: number): Promise<unknown>;
	close(): Promise<void>;
}

export interface QueueOptions extends Scratch {
	/** Handles a message. If it throws, the message has to come again. */
	readonly handle: (n: number) => void;
}

/** The exports of a system's module. */
export interface QueueModule {
	open(options: QueueOptions): Promise<Queue>;
}

/** An operation ends when its message is stored and has been handled. */
export async function queueSubject(
	{ open }: QueueModule,
	scratch: Scratch,
): Promise<Subject<number>> {
	const waiting = new Map<number, (n: number) => void>();
	let handled = 0;
	let failures = 0;
	const queue = await open({
		...scratch,
		handle: (n) => {
			if (n < 0 && failures++ === 0) throw new Error('the first attempt fails');
			handled++;
			waiting.get(n)?.(n);
			waiting.delete(n);
		},
	});
	const operate = async (n: number): Promise<number> => {
		const { promise, resolve } = Promise.withResolvers<number>();
		waiting.set(n, resolve);
		await queue.send(n);
		return promise;
	};
	return {
		operate,
		isRight: (n, response) => response === n,
		handlerRuns: () => handled,
		// Ends only if the message comes again after a failure.
		prove: async () => void (await operate(-1)),
		close: () => queue.close(),
	};
}
