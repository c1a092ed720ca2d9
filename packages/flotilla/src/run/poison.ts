import type { CallContext } from '../call/call-context.ts';
import { madeKeys } from '../call/made-keys.ts';
import { currentContext } from '../context/current.ts';
import type { Host } from '../host/host.ts';
import { readWhole } from '../host/whole-file.ts';
import { onFailedExit, writeNote } from '../node/end-process.ts';
import type { FeatureInstance } from '../service/feature.ts';
import type { AnyHandler, Service } from '../service/service.ts';
import { runLimits } from './limits.ts';
import { Suspects } from './suspects.ts';

const fileName = 'crashes.txt';

/**
 * Keeps a job or an event from ending its process again and again. A process that crashes in a handler notes the work
 * in its data folder. After two such crashes the next process lets that work fail without running it. A restart without a
 * crash forgets the notes, so a mended handler gets its turn. `Suspects` covers processes that are killed.
 */
export async function avoidPoison(
	services: readonly Service[],
	host: Host,
	directory: string,
): Promise<{ readonly services: readonly Service[]; readonly feature: FeatureInstance }> {
	const { disk } = host;
	const suspects = await Suspects.read(host, directory);
	const crashes = (await readWhole(disk, directory, fileName))?.split('\n') ?? [];
	const poisoned = new Set(crashes.filter((work, index) => crashes.indexOf(work) < index));
	let stop: (() => void) | undefined;
	const feature: FeatureInstance = {
		start: async () => {
			if (crashes.length > 0) await disk.remove(`${directory}/${fileName}`);
			suspects.start();
			stop = onFailedExit(() => {
				const work = runningWork();
				if (work === undefined) return undefined;
				const text = [...crashes, work].slice(-runLimits.crashesKept).join('\n');
				writeNote(`${directory}/${fileName}`, text, 'w');
				return `The process ended in the handler of ${work}.`;
			});
		},
		close: async () => {
			if (stop === undefined) return;
			stop();
			await suspects.close();
		},
	};
	const isGuarded = poisoned.size > 0 || suspects.isWatching;
	return {
		services: isGuarded ? services.map((one) => refusing(one, poisoned, suspects)) : services,
		feature,
	};
}

/** Names the job or the event that the running code handles. */
function runningWork(): string | undefined {
	const context: Partial<CallContext> = currentContext()?.outer ?? currentContext() ?? {};
	const { cause, idempotencyKey: key } = context;
	if (cause === undefined) return undefined;
	if (key === undefined) return `the event ${cause.id} (${cause.address})`;
	if (!key.startsWith(madeKeys.job)) return undefined;
	return `the job ${key.slice(madeKeys.job.length)} (${cause.address})`;
}

function refusing(service: Service, poisoned: ReadonlySet<string>, suspects: Suspects): Service {
	const guarded =
		(handler: AnyHandler): AnyHandler =>
		(input, call) => {
			const work = runningWork();
			if (work !== undefined && poisoned.has(work)) {
				throw new Error(
					`The handler of ${work} has ended this process twice, so it did not run. Mend it, and restart the process.`,
				);
			}
			// The handler of a saga that waits never ends.
			if (work === undefined || (call as Partial<CallContext>).saga) return handler(input, call);
			return suspects.run(`${work} in ${service.contract.name}`, () => handler(input, call));
		};
	const implement: Service['implement'] = (environment) => {
		const { commands = {}, on = {}, ...rest } = service.implement(environment);
		const subscribers = mapValues(on, (handlers = {}) => mapValues(handlers, guarded));
		return { ...rest, commands: mapValues(commands, guarded), on: subscribers };
	};
	return { ...service, implement };
}

function mapValues<A, B>(record: Readonly<Record<string, A>>, map: (value: A) => B) {
	return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value)]));
}
