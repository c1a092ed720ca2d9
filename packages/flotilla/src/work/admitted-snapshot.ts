import type { EndWait } from '../call/admission/database-admission.ts';
import type { SqlSession, Transactions } from '../host/database.ts';

/** Takes a snapshot once it has its place in a queue, and gives that back when it starts. @param entered See `enterDatabase`. */
export function admittedSnapshot<T>(
	entered: EndWait | Promise<EndWait> | undefined,
	source: Pick<Transactions, 'snapshot'>,
	work: (session: SqlSession) => Promise<T>,
): Promise<T> {
	if (entered === undefined) return source.snapshot(work);
	if (entered instanceof Promise)
		return entered.then((endWait) => admittedSnapshot(endWait, source, work));
	const taken = source.snapshot((session) => {
		entered();
		return work(session);
	});
	taken.catch(entered);
	return taken;
}
