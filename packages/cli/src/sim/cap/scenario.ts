import { type Report, simulate, type World } from '@flotilla/simulator';
import { type Client, type Consistency, isFlotillaError } from 'flotilla';
import { marketUrl, Stall } from './app.ts';

/** The outcome of one call, in virtual time. */
export interface CapResult {
	readonly phase: 'partition' | 'healed';
	readonly side: 'majority' | 'minority';
	readonly question: string;
	/** A number, or the code of the rejection. */
	readonly result: number | string;
	readonly atMs: number;
	readonly tookMs: number;
}

type Question = (stall: Client<typeof Stall>) => Promise<{ readonly amount: number }>;

const MAJORITY = ['market-1', 'market-2'];
const MINORITY = ['market-3'];
/** Long enough for an election, for callers to notice dead connections, and for a round of digests. */
const SETTLE_MS = 20_000;

const priceAt =
	(consistency: Consistency): Question =>
	(stall) =>
		stall.price(undefined, { consistency });
const reads = {
	'strong read': priceAt('strong'),
	'causal read': priceAt('causal'),
	'eventual read': priceAt('eventual'),
};

/** Cuts one of three members off while the price is 10, asks both sides, heals the network, and asks again. */
export async function runCap(
	seed: number,
): Promise<{ readonly report: Report; readonly results: readonly CapResult[] }> {
	const results: CapResult[] = [];
	const options = { seed, replicated: true, faults: 'none', forMs: 90_000 } as const;
	const report = await simulate(marketUrl, options, async (world) => {
		const machines = [...MAJORITY, ...MINORITY, 'client-1', 'client-2'];
		world.setDistance(machines, machines, 1);
		// Each client stays with its side, so that its responses show that side after the healing too.
		world.faults.partition(['client-1'], MINORITY);
		world.faults.partition(['client-2'], MAJORITY);
		await world.retry(() => world.client(Stall, { on: 'client-2' }).setPrice({ amount: 10 }));

		const cut = world.faults.partition(MAJORITY, MINORITY);
		results.push(
			...(await askBothSides(world, 'partition', {
				'set the price to 12': (stall) => stall.setPrice({ amount: 12 }),
				...reads,
				'add a like (shared)': (stall) => stall.like(),
			})),
		);
		cut.rejoin();
		results.push(
			...(await askBothSides(world, 'healed', {
				...reads,
				'count the likes': (stall) => stall.likes(),
			})),
		);
		world.faults.heal();
	});
	return { report, results };
}

async function askBothSides(
	world: World,
	phase: CapResult['phase'],
	questions: Readonly<Record<string, Question>>,
): Promise<CapResult[]> {
	const sides = [
		['majority', world.client(Stall, { on: 'client-1' })],
		['minority', world.client(Stall, { on: 'client-2' })],
	] as const;
	// Opens the connections, which would otherwise count for the first question.
	for (const [, stall] of sides) await world.retry(() => stall.likes());
	await world.sleep(SETTLE_MS);
	const results: CapResult[] = [];
	for (const [question, ask] of Object.entries(questions)) {
		for (const [side, stall] of sides) {
			const atMs = world.nowMs();
			const result = await ask(stall).then(({ amount }) => amount, codeOf);
			results.push({ phase, side, question, result, atMs, tookMs: world.nowMs() - atMs });
		}
	}
	return results;
}

function codeOf(error: unknown): string {
	if (isFlotillaError(error) && error.effect === 'none') return error.code;
	throw error;
}
