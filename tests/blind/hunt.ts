import { readdirSync, readFileSync } from 'node:fs';
import { runSeed, type Simulation, simulation } from '@flotilla/simulator';
import type { App } from 'flotilla';
import type { Bug } from './bugs.ts';
import { renamerOf } from './renaming.ts';

/** An app of this directory, perhaps with a bug and with meaningless names. */
export interface Variant {
	readonly app: string;
	readonly bug?: Bug | undefined;
	readonly isRenamed: boolean;
}

export interface Hunt {
	/** The message and the name of the anomaly, in a simulation that has confirmed it. */
	readonly anomaly: { readonly name: string; readonly message: string } | undefined;
	readonly schedules: number;
	readonly cpuSeconds: number;
}

/** Returns the sources of a variant, by URL. */
export async function sourcesOf({
	app,
	bug,
	isRenamed,
}: Variant): Promise<ReadonlyMap<string, string>> {
	const directory = new URL(`./${app}/`, import.meta.url);
	const files = readdirSync(directory).filter((file) => !file.endsWith('.sim.ts'));
	const texts = files.map((file) => readFileSync(new URL(file, directory), 'utf8'));
	const original = isRenamed && ((await import(`${directory}app.ts`)) as { default: App }).default;
	const rename = original ? renamerOf(original, texts) : (text: string) => text;
	return new Map(
		files.map((file, index) => {
			const text = texts[index] as string;
			return [
				new URL(file, directory).href,
				rename(file === bug?.file ? planted(text, bug) : text),
			];
		}),
	);
}

/** Runs the oracles alone, as `flotilla sim` does after each of these seeds. */
export async function hunt(variant: Variant, seeds: readonly number[]): Promise<Hunt> {
	const replacements = await sourcesOf(variant);
	const app = import.meta.resolve(`./${variant.app}/app.ts`);
	const generated = simulation(variant.app, app, {}, (world) => world.runWorkload());
	const before = process.cpuUsage();
	let schedules = 0;
	let anomaly: Hunt['anomaly'];
	for (const seed of seeds) {
		const { oracles, failures } = await runSeed(generated, {
			seed,
			replacements,
			oracles: 'search',
		});
		if (failures[0] !== undefined) throw new Error(`The search has failed: ${failures[0].message}`);
		schedules += oracles?.schedules ?? 0;
		if (oracles?.counterexample === undefined) continue;
		const confirmed = await runSeed(generated, {
			seed,
			replacements,
			oracles: oracles.counterexample,
		});
		anomaly = confirmed.failures.find(({ kind }) => kind === 'anomaly');
		if (anomaly !== undefined) break;
	}
	const { user, system } = process.cpuUsage(before);
	return { anomaly, schedules, cpuSeconds: (user + system) / 1e6 };
}

/** Returns the name of the first failure in ordinary runs with the invariants of the app. */
export async function huntWithInvariants(
	bug: Bug,
	seeds: readonly number[],
): Promise<string | undefined> {
	const replacements = await sourcesOf({ app: bug.app, bug, isRenamed: false });
	const module: object = await import(`./${bug.app}/invariants.sim.ts`);
	for (const seed of seeds) {
		const { failures } = await runSeed(Object.values(module)[0] as Simulation, {
			seed,
			replacements,
		});
		if (failures[0] !== undefined) return `${failures[0].kind}: ${failures[0].name}`;
	}
	return undefined;
}

function planted(source: string, { name, find, replace }: Bug): string {
	const [before, after, more] = source.split(find);
	if (after !== undefined && more === undefined) return before + replace + after;
	throw new Error(`The bug '${name}' does not fit: its file must have this once:\n${find}`);
}
