import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { runSeed, type Simulation } from '@flotilla/simulator';
import { bank } from '../platform/bank/bank.sim.ts';

/** The simulations of the shop, imported by URL because examples are no dependencies. */
export const shop = (await import(
	new URL('../../../examples/shop/app/src/shop.sim.ts', import.meta.url).href
)) as Readonly<Record<'fleet' | 'oneProcess', Simulation>>;

/**
 * Returns a line for each seed of the bank, which is small, and one for the shop with embedded
 * databases.
 */
export async function hashes(seeds: readonly number[]): Promise<string> {
	const lines: string[] = [];
	const line = async (simulation: Simulation, seed: number): Promise<void> => {
		const { traceHash, failures } = await runSeed(simulation, { seed });
		lines.push(`${seed} ${traceHash} ${failures.length}`);
	};
	for (const seed of seeds) await line(bank, seed);
	await line(shop.oneProcess, seeds[0] ?? 1);
	return lines.join('\n');
}

/** The seeds whose traces are compared between processes. */
export const seeds: readonly number[] = [1, 2, 3];
const script = fileURLToPath(new URL('./hash.ts', import.meta.url));

/** Returns the output of `hashes` from a separate process. */
export function hashesOf(environment: Readonly<Record<string, string>> = {}): string {
	return execFileSync(process.execPath, ['--conditions=flotilla-src', script, seeds.join(',')], {
		encoding: 'utf8',
		env: { ...process.env, ...environment },
		stdio: ['ignore', 'pipe', 'ignore'],
	}).trim();
}
