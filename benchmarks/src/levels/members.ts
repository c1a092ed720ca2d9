import { join } from 'node:path';
import type { Consistency } from 'flotilla';
import { replicated } from 'flotilla/replication';
import { run } from 'flotilla/run';
import type { Subject } from '../harness/subject.ts';
import { freePorts } from '../load/ports.ts';
import sums, { Sums } from './app.ts';
import { latencies } from './distance.ts';

/** Reads at one level from three real members. */
export async function readsAt(
	directory: string,
	consistency: Consistency,
	trials: number,
): Promise<Subject<number | undefined>> {
	const members = Object.fromEntries(
		(await freePorts(3)).map((port) => [`m${port}`, `127.0.0.1:${port}`]),
	);
	let runs = 0;
	const starting = Object.keys(members).map((member) =>
		run(sums, {
			dataDir: join(directory, member),
			logLevel: 'error',
			transport: { token: 'the token of this benchmark' },
			databases: replicated({ member, members }),
			middleware: (_, next) => {
				runs++;
				return next();
			},
		}),
	);
	const fleets = await Promise.all(starting);
	const clients = fleets.map((fleet) => fleet.client(Sums));
	const close = async () => void (await Promise.all(fleets.map((fleet) => fleet.close())));
	return {
		operate: async (n) => (await clients[n % 3]?.plus({ n }, { consistency }))?.n,
		isRight: (n, response) => response === n + 1,
		handlerRuns: () => runs,
		observe: () => close().then(() => latencies(consistency, trials * 3)),
		close,
	};
}
