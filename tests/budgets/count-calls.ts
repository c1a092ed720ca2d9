// Runs everyday requests one at a time, and prints what each costs. It needs its own process, because V8 counts only the
// functions that it compiles after the coverage has started.
import { mkdtempDisposable } from 'node:fs/promises';
import { Session } from 'node:inspector/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promiseHooks } from 'node:v8';

/** The cost of one request, in all its processes together. */
export interface Counts {
	/** Calls of the functions in `packages/`. */
	readonly ownCalls: number;
	/** Those, and the calls in Node.js and in libraries. */
	readonly allCalls: number;
	readonly promises: number;
	/** Writes to the connections between instances. */
	readonly messages: number;
}

/** The calls that a request makes in each feature. */
export type FeatureCalls = Readonly<Record<string, number>>;

export type Counted = Counts & { readonly features: FeatureCalls };

export type RequestName = keyof typeof requests;

const session = new Session();
session.connect();
await session.post('Profiler.enable');
await session.post('Profiler.startPreciseCoverage', { callCount: true });

const { startShop } = await import('./counted-shop.ts');
await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-calls-'));
await using shop = await startShop(data.path);
const { requests } = shop;

const requestsPerRound = 5;

async function countRound(request: () => Promise<unknown>): Promise<Counted> {
	await session.post('Profiler.takePreciseCoverage');
	let promises = 0;
	const stop = promiseHooks.onInit(() => void promises++);
	for (let sent = 0; sent < requestsPerRound; sent++) await request();
	stop();
	const { result } = await session.post('Profiler.takePreciseCoverage');
	const calls = (file: RegExp, name?: string): number =>
		result
			.filter(({ url }) => file.test(url) && url !== import.meta.url)
			.flatMap(({ functions }) => functions)
			.filter(({ functionName }) => name === undefined || functionName === name)
			.reduce((sum, { ranges }) => sum + (ranges[0]?.count ?? 0), 0) / requestsPerRound;
	const features: Record<string, number> = {};
	for (const { url, functions } of result) {
		const feature = /\/src\/features\/([^/]+)\//.exec(url)?.[1];
		for (const { ranges } of functions) {
			// Background work does not run for each request.
			const each = Math.floor((ranges[0]?.count ?? 0) / requestsPerRound);
			if (feature !== undefined && each > 0) features[feature] = (features[feature] ?? 0) + each;
		}
	}
	return {
		features,
		ownCalls: calls(/\/packages\/(?!.*\/node_modules\/)/),
		allCalls: calls(/^(?!node:internal\/promise_hooks)/),
		promises: promises / requestsPerRound,
		messages: calls(/\/node\/byte-stream\.ts$/, 'write'),
	};
}

const counts: Record<string, Counted> = {};
for (const [name, request] of Object.entries(requests)) {
	// A validator counts its first values, and then compiles its schema.
	for (let sent = 0; sent < 400; sent++) await request();
	const rounds: Counted[] = [];
	for (let round = 0; round < 8; round++) rounds.push(await countRound(request));
	// First uses and background work only add to a round, so the cheapest one shows the request itself.
	counts[name] = rounds.reduce((least, one) => (one.allCalls < least.allCalls ? one : least));
}
console.log(JSON.stringify(counts));
