import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { Accounts, callerOf } from '../../../features/shards/testing-bank.ts';

const app = import.meta.resolve('./app.ts');
const tenants = ['acme', 'globex'];
const FOR_MS = 8_000;
/** As in `app.ts`. */
const INTEREST_EVERY_MS = 4_000;

/** The ids of the deposits that have been promised, in the order of their promises, by `TENANT ACCOUNT`. */
type Promised = Map<string, string[]>;

/** Customers use the bank while their tenants move. Nothing is lost, doubled or overtaken, and no read sees old rows. */
async function customersOfMovingTenants(world: World): Promise<void> {
	const promised: Promised = new Map();
	addChecks(world, promised);
	const endMs = world.nowMs() + FOR_MS;
	const customers = [depositor, planner, borrower, reader];
	await world.times(customers.length * tenants.length + 1, async (number) => {
		const tenant = tenants[number % tenants.length] as string;
		const customer = customers[Math.floor(number / tenants.length)] ?? operator;
		const promise = (account: string, id: string) =>
			promised.getOrInsert(`${tenant} ${account}`, []).push(id);
		for (let count = 0; world.nowMs() < endMs; count++) {
			await world.sleep(world.random.next() * 1_500);
			await customer({ world, tenant, id: `${number}-${count}`, promise, promised });
		}
	});
}

interface Visit {
	readonly world: World;
	readonly tenant: string;
	readonly id: string;
	readonly promise: (account: string, id: string) => void;
	readonly promised: Promised;
}

/** Repeats its key later, perhaps on another shard. */
async function depositor({ world, tenant, id, promise }: Visit): Promise<void> {
	const deposit = () =>
		world.retry(() =>
			world
				.client(Accounts, callerOf(tenant))
				.deposit({ account: 'cash', id }, { idempotencyKey: id }),
		);
	const first = await deposit();
	promise('cash', id);
	const shard = world.shardOf('accounts', tenant);
	await world.sleep(world.random.next() * 1_000);
	assert.deepEqual(await deposit(), first, 'a repeated key gets the first response');
	world.sometimes('a key is repeated after a move', world.shardOf('accounts', tenant) !== shard);
}

/** Its transaction changes no row of the service, so no trigger guards it. */
async function planner({ world, tenant, id, promise }: Visit): Promise<void> {
	const account = world.random.next() < 0.5 ? 'queued' : 'later';
	const input = { account, id, delayMs: account === 'queued' ? 0 : 500 };
	await world.retry(() =>
		world.client(Accounts, callerOf(tenant)).depositLater(input, { idempotencyKey: id }),
	);
	promise(account, id);
}

async function borrower({ world, tenant, id, promise }: Visit): Promise<void> {
	const options = { idempotencyKey: id };
	await world.retry(() => world.client(Accounts, callerOf(tenant)).requestLoan({ id }, options));
	await world.sleep(world.random.next() * 1_000);
	await world.retry(() => world.client(Accounts).approve({ id, tenant }, options));
	for (const account of ['fees', 'loans']) promise(account, id);
}

async function reader({ world, tenant, promised }: Visit): Promise<void> {
	const before = [...(promised.get(`${tenant} cash`) ?? [])];
	const entries = await world.retry(() => world.client(Accounts, callerOf(tenant)).entries());
	const missing = before.filter((id) => !entries.some((entry) => entry.id === id));
	assert.deepEqual(missing, [], 'a read sees all earlier deposits');
}

async function operator({ world }: Visit): Promise<void> {
	const tenant = tenants[Math.floor(world.random.next() * tenants.length)] as string;
	await world.moveTenant(tenant, world.shardOf('accounts', tenant) === 1 ? 2 : 1);
}

function addChecks(world: World, promised: Promised): void {
	world.always(
		'no deposit is doubled',
		'accounts',
		'select tenant, account, id from entries group by tenant, account, id having count(*) > 1',
	);
	for (const service of ['statements', 'audit'])
		world.always(
			`${service} gets each event once and in order`,
			service,
			'select * from entries where arrival <> number',
		);
	world.always('only the shard of a tenant has its records', 'accounts', () =>
		[1, 2].flatMap(
			(shard) => world.rows('accounts', { shard })`
				select tenant, key from flotilla_once join flotilla_tenants as gate on name = tenant
				where gate.state = 'closed' and gate.version % 2 = 1`,
		),
	);
	const entriesOf = (service: string) =>
		world.rows(service)`select tenant, account, id from entries order by tenant, account, number`;
	world.eventually('every deposit has arrived everywhere', () => {
		const entries = entriesOf('accounts');
		const books = Map.groupBy(entries, ({ tenant, account }) => `${tenant} ${account}`);
		const idsOf = (book: string) => books.get(book)?.map(({ id }) => String(id)) ?? [];
		for (const [book, ids] of promised)
			assert.deepEqual(idsOf(book).toSorted(), ids.toSorted(), book);
		for (const tenant of tenants) {
			const queued = `${tenant} queued`;
			assert.deepEqual(
				idsOf(queued),
				promised.get(queued) ?? [],
				'jobs with one key keep their order',
			);
			const times = idsOf(`${tenant} interest`).map(Number).toSorted();
			const gaps = times.filter(
				(atMs, index) => atMs !== Number(times[0]) + index * INTEREST_EVERY_MS,
			);
			assert.deepEqual(gaps, [], 'a schedule serves a tenant at each of its times');
		}
		for (const service of ['statements', 'audit'])
			assert.deepEqual(entriesOf(service), entries, service);
	});
}

export const movingTenants: Simulation = simulation(
	'tenants move while their customers bank',
	app,
	{ instances: { statements: 1, audit: 1 }, forMs: FOR_MS },
	customersOfMovingTenants,
);
