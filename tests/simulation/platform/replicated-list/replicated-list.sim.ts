import assert from 'node:assert/strict';
import { type Simulation, selectFaults, simulation, type World } from '@flotilla/simulator';
import { Lists } from './contract.ts';

const app = import.meta.resolve('./app.ts');
const forMs = 15_000;
const faults = [...selectFaults('all'), 'disk.bit-rot'];
const hasty = { timeoutMs: 2_000 };

function group(protocol: string, size: number) {
	return { instances: size, settings: { lists: { protocol, size } }, clients: 1, forMs, faults };
}

/** Appends and reads. Every read must continue all earlier ones, with each acknowledged item once. */
async function useList(world: World): Promise<void> {
	const lists = world.client(Lists);
	const acknowledged: string[] = [];
	let longest: readonly string[] = [];
	const read = async (): Promise<string> => {
		const known = [...acknowledged, ...longest];
		const { member, items, restores } = await world.retry(() => lists.read(undefined, hasty));
		const found = new Set(items);
		assert.ok(found.size === items.length, 'an entry was applied twice');
		assert.ok(
			known.every((item) => found.has(item)),
			'a read misses an entry',
		);
		assert.ok(
			items.every((item, at) => item === (longest[at] ?? item)),
			'two reads disagree',
		);
		if (items.length > longest.length) longest = items;
		if (restores !== undefined) world.sometimes('a member has restored a snapshot', restores > 0);
		return member;
	};
	const untilMs = world.nowMs() + forMs;
	await world.times(3, async (client) => {
		for (let count = 0; world.nowMs() < untilMs; count++) {
			await world.retry(() => lists.append({ item: `${client}-${count}` }, hasty));
			acknowledged.push(`${client}-${count}`);
			await read();
			await world.sleep(400 * world.random.next() ** 2);
		}
	});
	await world.healed();
	for (const machine of world.instances('lists')) world.faults.powerLoss(machine);
	for (const machine of world.instances('lists')) world.faults.restart(machine);
	const silent = new Set(world.instances('lists'));
	while (silent.size > 0) {
		silent.delete(await read());
		await world.sleep(200);
	}
}

async function harmAndUse(world: World): Promise<void> {
	const kind = world.random.next() < 0.5 ? 'flip a bit' : 'delete all files';
	const harm = () => world.retry(() => world.client(Lists).harm({ kind }, hasty));
	await Promise.all([useList(world), world.sleep(world.random.next() * forMs * 0.7).then(harm)]);
}

/** Only lists-1 and lists-2 get a write. Then the first returns without it, while the second is down. */
async function restoreOlderCopy(world: World): Promise<void> {
	const lists = world.client(Lists);
	const append = (item: string) => world.retry(() => lists.append({ item }, hasty));
	await world.retry(() => lists.harm({ kind: 'take a copy' }, hasty));
	await append('first');
	// Followers report to each other where their logs end, and then save that.
	await world.sleep(12_000);
	const cut = world.faults.partition(['lists-3'], ['lists-1', 'lists-2']);
	await append('second');
	world.faults.powerLoss('lists-2');
	world.faults.powerLoss('lists-3');
	const kind = world.random.next() < 0.5 ? 'restore files' : 'restore volume';
	const restored = world.retry(() => lists.harm({ kind }, hasty));
	await world.sleep(5_000);
	cut.rejoin();
	world.faults.restart('lists-3');
	await world.sleep(5_000);
	world.faults.restart('lists-2');
	await restored;
	for (const silent = new Set(world.instances('lists')); silent.size > 0; await world.sleep(200)) {
		const { member, items } = await world.retry(() => lists.read(undefined, hasty));
		assert.ok(items.includes('second'), 'an acknowledged entry is lost');
		silent.delete(member);
	}
}

export const raftList: Simulation = simulation(
	'three members of Raft keep a list',
	app,
	group('raft', 3),
	useList,
);
export const paxosList: Simulation = simulation(
	'five members of Paxos keep a list',
	app,
	group('paxos', 5),
	useList,
);
export const harmedRaft: Simulation = simulation(
	'a member of Raft loses its log',
	app,
	group('raft', 3),
	harmAndUse,
);
export const harmedPaxos: Simulation = simulation(
	'a member of Paxos loses its log',
	app,
	group('paxos', 3),
	harmAndUse,
);
export const failingDisks: Simulation = simulation(
	'the disks of a group fail',
	app,
	{ ...group('raft', 3), faults: ['disk.*', 'disk.bit-rot'] },
	useList,
);
export const pbftList: Simulation = simulation(
	'four members of PBFT keep a list',
	import.meta.resolve('./machine-app.ts'),
	{ instances: 4, clients: 1, forMs, faults },
	useList,
);
export const harmedAlone: Simulation = simulation(
	'a lost log is the only fault',
	app,
	{ ...group('raft', 3), faults: 'none' },
	harmAndUse,
);
export const restoredRaft: Simulation = simulation(
	'a member of Raft returns with an older copy',
	app,
	{ ...group('raft', 3), faults: 'none', forMs: 60_000 },
	restoreOlderCopy,
);
export const restoredPaxos: Simulation = simulation(
	'a member of Paxos returns with an older copy',
	app,
	{ ...group('paxos', 3), faults: 'none', forMs: 60_000 },
	restoreOlderCopy,
);
