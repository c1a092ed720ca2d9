import assert from 'node:assert/strict';
import {
	type CausalInput,
	checkCausal,
	checkConvergence,
	checkLinearizable,
	checkSessions,
	register,
	SESSION_GUARANTEES,
	type Verdict,
} from '@flotilla/checkers';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import type { Consistency } from 'flotilla';
import { Desk } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const BOOKS = ['questions', 'replies'] as const;
const LEVELS = ['strong', 'causal', 'causal', 'eventual'] as const;
const CLIENTS = ['client-1', 'client-2', 'client-3'];
const STEPS = 36;

/** One completed call. Each machine of a client is a session. */
interface Step {
	readonly process: string;
	readonly kind: 'read' | 'write';
	readonly key: (typeof BOOKS)[number];
	readonly level: Consistency;
	readonly text: string;
	readonly version: number;
	readonly calledAt: number;
	readonly returnedAt: number;
}

/**
 * Moves the last instance of each book far from the others, so that its copy is behind. Callers avoid a slow instance, so
 * the returned function breaks their connections to the others.
 */
function placeOneFar(world: World): (client: string, book: string) => void {
	const desks = world.instances('desk');
	for (const machines of BOOKS.map((book) => world.instances(book))) {
		world.setDistance([...CLIENTS, ...desks, ...machines], [...desks, ...machines], 1);
		world.setDistance(machines.slice(-1), machines, 80);
	}
	return (client, book) => {
		for (const near of world.instances(book).slice(0, -1)) {
			for (const caller of desks.includes(near) ? [client] : desks)
				world.faults.reset(caller, near);
		}
	};
}

/** Clients write, and read at all levels. */
async function readAndWrite(world: World): Promise<readonly Step[]> {
	const steps: Step[] = [];
	const anyOf = <T>(all: readonly T[]) => all[Math.floor(world.random.next() * all.length)] as T;
	const divert = placeOneFar(world);
	await world.times(CLIENTS.length, async (client) => {
		const process = CLIENTS[client] ?? '';
		const desk = world.client(Desk, { on: process });
		for (let count = 0; count < STEPS; count++) {
			// Bursts at the same times, so that the clients race with each other and with the copies.
			if (count % 12 === 0) await world.sleep(3_000 - (world.nowMs() % 3_000));
			const [book, kind] = [anyOf(BOOKS), anyOf(['write', 'read', 'read'] as const)];
			const level = kind === 'write' ? 'strong' : anyOf(LEVELS);
			if (kind === 'read' && world.random.next() < 0.3) divert(process, book);
			const calledAt = world.nowMs();
			const page = await world.retry(() =>
				kind === 'write'
					? desk.write({ book, text: `${client}.${count}` })
					: desk.read({ book }, { consistency: level }),
			);
			steps.push({ ...page, process, kind, key: book, level, calledAt, returnedAt: world.nowMs() });
		}
	});
	return steps;
}

function historyOf(steps: readonly Step[]) {
	return steps.map(({ process, kind, key, text, calledAt, returnedAt }) => {
		const input: CausalInput = kind === 'read' ? { kind, key } : { kind, key, value: text };
		return {
			process,
			input,
			output: kind === 'read' ? text : null,
			calledAt,
			returnedAt,
			outcome: 'ok' as const,
		};
	});
}

function holds(verdict: Verdict): void {
	assert.equal(verdict.verdict, 'ok', JSON.stringify(verdict).slice(0, 1_000));
}

function linearizability(steps: readonly Step[]): readonly Verdict[] {
	return BOOKS.map((book) =>
		checkLinearizable(register(''), historyOf(steps.filter(({ key }) => key === book))),
	);
}

/** Without replicas, every level is strong. */
async function allStrong(world: World): Promise<void> {
	linearizability(await readAndWrite(world)).forEach(holds);
}

/** @param logs The books that share a log. Causes and effects of other sessions keep their order within each. */
async function eachAsPromised(world: World, logs: readonly (readonly string[])[]): Promise<void> {
	const steps = await readAndWrite(world);
	linearizability(steps.filter(({ level }) => level === 'strong')).forEach(holds);

	const causal = steps.filter(({ level }) => level !== 'eventual');
	const sessions = CLIENTS.map((client) => causal.filter(({ process }) => process === client));
	for (const guarantee of SESSION_GUARANTEES) holds(checkSessions(sessions, guarantee));
	for (const books of logs)
		holds(checkCausal(historyOf(causal.filter(({ key }) => books.includes(key))), { initial: '' }));
	world.sometimes(
		'a causal read is not linearizable',
		linearizability(causal).some(({ verdict }) => verdict !== 'ok'),
	);

	for (const book of BOOKS) {
		const own = steps.filter(({ key }) => key === book);
		const written = new Map(
			own.flatMap(({ kind, version, text }) => (kind === 'write' ? [[version, text]] : [])),
		);
		for (const { version, text } of own) assert.equal(text, written.get(version) ?? '');
		world.eventually(`eventual reads of ${book} have the last write`, async () => {
			const replicas = [...CLIENTS, ...CLIENTS].map(async (on) => {
				const { text, version } = await world
					.client(Desk, { on })
					.read({ book }, { consistency: 'eventual' });
				return { replica: on, state: text, updates: new Set([version]) };
			});
			holds(checkConvergence(await Promise.all(replicas), [written.size]));
		});
	}
}

const options = { clients: CLIENTS.length, forMs: 10_000 };

export const inOneProcess: Simulation = simulation(
	'all levels are strong in one process',
	app,
	{ ...options, instances: 'one process' },
	allStrong,
);

export const onServers: Simulation = simulation(
	'all levels are strong on a database server',
	app,
	options,
	allStrong,
);

export const inOneGroup: Simulation = simulation(
	'each level keeps its promise',
	app,
	{ ...options, replicated: true },
	(world) => eachAsPromised(world, [BOOKS]),
);

export const inTwoGroups: Simulation = simulation(
	'sessions span two replicated groups',
	app,
	{ ...options, replicated: 'paxos', instances: { questions: 3, replies: 3 } },
	(world) => eachAsPromised(world, [['questions'], ['replies']]),
);
