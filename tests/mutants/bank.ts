import { blindBugs } from './blind-bugs.ts';
import { consistencyBugs } from './consistency-bugs.ts';
import { coreBugs } from './core-bugs.ts';
import { groupBugs } from './group-bugs.ts';
import { jobBugs } from './job-bugs.ts';
import { lockBugs } from './lock-bugs.ts';
import type { Mutant } from './mutant.ts';
import { replicationBugs } from './replication-bugs.ts';
import { rewindBugs } from './rewind-bugs.ts';
import { runtimeBugs } from './runtime-bugs.ts';
import { sagaBugs } from './saga-bugs.ts';
import { shardBugs } from './shard-bugs.ts';
import { stallBugs } from './stall-bugs.ts';
import { tenantBugs } from './tenant-bugs.ts';

const fleet = 'customers order, pay and cancel';
const choreography = 'the checkout is a choreography';
const oneProcess = 'the same in one process';
const warehouse = 'clerks correct the stock';
const cards = 'a card is the sum of its stamps';
const erasures = 'an erased member stays erased';
const quiet = 'a day without faults';
const hiccups = 'nobody notices a hiccup';
const parcels = 'scans pass through a broker and one process';
const prices = 'every instance hears a price at most once';
const charging = 'one charge for each order';
const replacement = 'machines are replaced while visitors browse';
const reminders = 'every appointment has one reminder';
const laterReminders = 'no reminder comes early';
const trips = 'a trip is booked as a whole or not at all';
const guidedTrips = 'a trip has a guide, or is compensated';
const pausedTrips = 'an instance that was paused has lost its trips';
const wallets = 'money in two databases agrees';
const unheard = 'a coordinator that does not hear of its decision keeps to it';
const projections = 'every projection equals a replay of its logs';
const pausedProjections = 'an instance that was paused applies no event again';
const crashedProjections = 'a projection continues after its writer has crashed';
const busyCruises = 'a busy instance resumes the sagas whose commits it has not heard of';
const promptProjections = 'a read on any instance ends the rest of its projection';
const parkedKeys = 'no event overtakes a failed key';
const newEvent = 'a new event arrives in any order of updates';
const newEventInOrder = 'a new event keeps its order within one app';
const transfers = 'transfers keep the total';
const registry = 'a fleet finds its instances by its database';
const spared = 'callers spare an instance that fails';
const foundAgain = 'a caller finds the only instance again';
const embeddedWallets = 'money in two embedded databases agrees';
const units = 'a change of unit is converted once';
const overtaking = 'no reader skips an event that was overtaken';
const crowd = 'a crowd changes one row in two databases';

/** The bugs that the simulator must find. */
export const bank: readonly Mutant[] = [
	...coreBugs,
	...jobBugs,
	...lockBugs,
	...replicationBugs,
	...runtimeBugs,
	...consistencyBugs,
	...blindBugs,
	...sagaBugs,
	...stallBugs,
	...tenantBugs,
	...groupBugs,
	...shardBugs,
	{
		name: 'handler outside of the transaction',
		story: 'The event is recorded as seen first, and handled in a separate transaction.',
		file: 'packages/flotilla/src/features/events/runner/subscriber.ts',
		changes: [
			[
				`			(t) => handler(data as never, { id, emittedAtMs, principal, t, log: logger } as never),
		);`,
				`			() => {},
		);
		await unit.transaction(context, undefined, (t) =>
			handler(data as never, { id, emittedAtMs, principal, t, log: logger } as never),
		);`,
			],
		],
		simulations: [transfers],
	},
	{
		name: 'once check dropped for events',
		story: 'An event that comes twice is handled twice.',
		file: 'packages/flotilla/src/work/transaction-body.ts',
		changes: [
			[
				'			if (!isFirst) return { outcome: { recorded: once.record }, parts: [] };',
				'			if (!isFirst && nowMs < 0) return { outcome: { recorded: once.record }, parts: [] };',
			],
		],
		simulations: [transfers],
	},
	{
		name: 'inbound connector trusts its cursor alone',
		story: 'The cursor commits with the events, so the other system is believed to send no copies.',
		file: 'packages/flotilla/src/features/connectors/inbox.ts',
		changes: [["if (changes === 0) return 'duplicate';", '']],
		simulations: [parcels],
	},
	{
		name: 'outbound connector does not await the broker',
		story: 'A publication counts as done when it is sent.',
		file: 'packages/flotilla/src/features/connectors/feature.ts',
		changes: [
			[
				'await this.#client().publish(outbound.topic, toCloudEvent(app.name, event));',
				'this.#client().publish(outbound.topic, toCloudEvent(app.name, event)).catch(() => {});',
			],
		],
		simulations: [parcels],
	},
	{
		name: 'broadcast before the commit',
		story: 'An event that may be lost is believed to need no commit.',
		file: 'packages/flotilla/src/features/events/runner/emitter.ts',
		changes: [
			['this.broadcaster?.send(emission.broadcasts);', ''],
			[
				'write: () => log.close(),',
				'write: () => { this.broadcaster?.send(emission.broadcasts); return log.close(); },',
			],
		],
		simulations: [prices],
	},
	{
		name: 'once check dropped for commands',
		story: 'A command that is sent again under its idempotency key runs again.',
		file: 'packages/flotilla/src/work/idempotency-store.ts',
		changes: [
			[
				'	issue(session, batched(statement, { kind: newRecords, rows: [row] }));',
				'	void statement;\n	insertRecord(session, key, record, times).catch(() => {});',
			],
			['	const own = rows.find(', '	if (key !== "") return undefined;\n	const own = rows.find('],
		],
		simulations: [fleet],
	},
	{
		name: 'events leave after the commit',
		story: 'The outbox rows are written in a second transaction: the dual-write bug.',
		file: 'packages/flotilla/src/work/unit-of-work.ts',
		changes: [
			[
				'		this.#body.join(part);',
				`		const begin = part.begin.bind(part);
		part.begin = (...given) => {
			const run = begin(...given);
			return Object.assign(run, { writeLate: run.write?.bind(run), write: () => {} });
		};
		this.#body.join(part);`,
			],
			[
				'					const outcome = await database.transaction(run, isolation, limit);\n',
				`					const outcome = await database.transaction(run, isolation, limit);
					for (const part of parts) {
						const late = part as typeof part & { writeLate: typeof part.write };
						await database.transaction(async (session) => late.writeLate?.(session));
					}
`,
			],
		],
		simulations: [transfers],
	},
	{
		name: 'reader without a horizon',
		story: 'A reader goes up to the newest position, although a lower one may commit later.',
		file: 'packages/flotilla/src/features/events/store/unread-events.ts',
		changes: [['horizonAfter(after)', 'newestPosition']],
		simulations: [overtaking],
	},
	{
		name: 'gap that is never settled',
		story: 'Readers wait at a gap for a commit that has failed.',
		file: 'packages/flotilla/src/features/events/runner/log-dispatcher.ts',
		changes: [['this.#settling.wake();', '']],
		simulations: [overtaking],
	},
	{
		name: 'snapshot without its hash',
		story: 'A snapshot is used although another `evolve` has made it.',
		file: 'packages/flotilla/src/features/event-sourcing/snapshots.ts',
		changes: [['String(model.evolve[name])', "''"]],
		simulations: [cards],
	},
	{
		name: 'cached state trusted',
		story: 'A state in memory is used although another instance may have changed its stream.',
		file: 'packages/flotilla/src/features/event-sourcing/repository.ts',
		changes: [['cached?.hash === head.hash', 'cached !== undefined']],
		simulations: [cards],
	},
	{
		name: 'erasure overtakes an event',
		story: 'A subscriber stores personal fields that were decrypted before their erasure.',
		file: 'packages/flotilla/src/features/events/runner/erasing-subscriber.ts',
		changes: [['isErased ? rest : data', 'data']],
		simulations: [erasures],
	},
	{
		name: 'result recorded after its erasure',
		story: 'Only the erasure removes recorded results, although a command may end later.',
		file: 'packages/flotilla/src/features/events/store/mentions.ts',
		changes: [['secret === erasedSecret', 'false']],
		simulations: [erasures],
	},
	{
		name: 'failed delivery dropped',
		story: 'An event that cannot be delivered is logged, and the next one has its turn.',
		file: 'packages/flotilla/src/features/events/runner/deliveries.ts',
		changes: [
			[
				'this.#outcomes.failed(queue, this.#failureOf(queue, event, error));',
				'this.#outcomes.delivered(queue);',
			],
		],
		simulations: [transfers],
	},
	{
		name: 'lease outlives its holder',
		story: 'Who holds the lease gives it up when it stops, so nobody needs to take it away.',
		file: 'packages/flotilla/src/database/leases/lease.ts',
		changes: [[' || seen.stillMs >= leaseMs;', ';']],
		simulations: [crashedProjections],
	},
	{
		name: 'retry without idempotency key',
		story: 'Each attempt of a call is a separate call, so each generates its own key.',
		file: 'packages/flotilla/src/call/remote-call.ts',
		changes: [
			['? call.idempotencyKey :', '? call.idempotencyKey + Math.floor(Math.random() * 1e9) :'],
		],
		simulations: [fleet],
	},
	{
		name: 'a command inside a command is a new one on each attempt',
		story: 'Only callers from outside repeat commands, so what a handler calls needs no key.',
		file: 'packages/flotilla/src/call/call-pipeline.ts',
		changes: [
			[
				'	return parent.innerCommands.begin(address, input);',
				'	return address === "" ? parent.innerCommands.begin(address, input) : undefined;',
			],
		],
		simulations: [charging],
	},
	{
		name: 'key of a job not stable',
		story: 'Each call of a job is a separate call, so each gets its own key.',
		file: 'packages/flotilla/src/features/jobs/runner/attempt.ts',
		changes: [
			[
				'idempotencyKey: shard === homeShard ? idempotencyKey :',
				'idempotencyKey: shard === homeShard ? undefined :',
			],
		],
		simulations: [reminders],
	},
	{
		name: 'a job lets nobody in behind it',
		story:
			'A job that has ended is deleted. The dispatcher reads the queue again and finds the next one.',
		file: 'packages/flotilla/src/features/jobs/store/key-order.ts',
		changes: [['row.ordering_key !== null', 'false']],
		simulations: [reminders],
	},
	{
		name: 'schedule run by two instances',
		story: 'Every instance runs the schedules by itself, so that none depends on another one.',
		file: 'packages/flotilla/src/features/jobs/store/claim.ts',
		changes: [
			[
				'list(free.map(({ entry })',
				"list(free.filter(({ id }) => !String(id).startsWith('every/')).map(({ entry })",
			],
			[
				'free.map(toJob)',
				"free.map(toJob).map((job) => (job.id.startsWith('every/') ? { ...job, idempotencyKey: job.idempotencyKey + worker.name } : job))",
			],
		],
		simulations: [laterReminders],
	},
	{
		name: 'owner that does not know it',
		story:
			'Who takes a saga over runs it, so nobody needs to look for the sagas of living instances.',
		file: 'packages/flotilla/src/work/workers.ts',
		changes: [['{column} <> $', "{column} <> '' and '' <> $"]],
		simulations: [busyCruises],
	},
	{
		name: 'step recorded after its transaction',
		story: 'The result of a transaction is known after its commit, so the journal gets it then.',
		file: 'packages/flotilla/src/features/sagas/runner/journal-writer.ts',
		changes: [
			[
				'return journal.unwrittenWith(changeOf(result));',
				'noted = changeOf(result); return journal.unwritten;',
			],
			['committed?.();', 'journal.note(noted); committed?.();'],
			['const changes = await transact(', 'let noted!: Change; const changes = await transact('],
		],
		simulations: [trips, guidedTrips],
	},
	{
		name: 'newest outcome first',
		story:
			'The code waits for what has just happened, so it learns that before the rest of the journal.',
		file: 'packages/flotilla/src/features/sagas/model/replay.ts',
		changes: [['left.number - right.number', 'right.number - left.number']],
		simulations: [guidedTrips],
	},
	{
		name: 'compensation before it was journaled',
		story: 'The decision follows from the journal, so it need not be in it.',
		file: 'packages/flotilla/src/features/sagas/runner/record.ts',
		changes: [
			[
				"await this.#enter(saga, journal, { state: 'compensating', outcome, isOwned: true });",
				"if (outcome === '') return;",
			],
		],
		simulations: [guidedTrips],
	},
	{
		name: 'epoch not checked',
		story: 'An instance runs only sagas that it owns, so it may write their journals.',
		file: 'packages/flotilla/src/features/sagas/store/rows.ts',
		changes: [
			[' and worker = $', " and '' <> $"],
			['{worker} and epoch = $', '{worker} and 0 <> $'],
		],
		simulations: [pausedTrips],
	},
	{
		name: 'compensation in forward order',
		story: 'The steps are compensated as the journal lists them.',
		file: 'packages/flotilla/src/features/sagas/model/journal.ts',
		changes: [['.toReversed()', '']],
		simulations: [trips],
	},
	{
		name: 'blind compensation of an unknown step',
		story: 'A step that fails has had no effect, so the steps before it are compensated.',
		file: 'packages/flotilla/src/features/sagas/model/saga.ts',
		changes: [
			[
				'			return afterFailures(before, [ending, ...(ending.others ?? [])], retries);',
				"			return { next: 'compensate', rejection: { code: 'declined', data: { left: 0 } } };",
			],
		],
		simulations: [trips],
	},
	{
		name: 'deadline ignored',
		story: 'A call waits for its response as long as it takes.',
		file: 'packages/flotilla/src/call/pending-call.ts',
		changes: [['		this.#pipeline.deadlines.add(this);\n', '']],
		simulations: [foundAgain],
	},
	{
		name: 'nobody watches for work',
		story: 'A task runs only in the holder of its lease, and an idle lease has no holder.',
		file: 'packages/flotilla/src/database/leases/lease.ts',
		changes: [["!isWanted) return 'free';", "!isWanted) return 'other';"]],
		simulations: [projections],
	},
	{
		name: 'timer lost on restart',
		story: 'Who does not get the lease when it starts sets no timer to look again.',
		file: 'packages/flotilla/src/database/leases/lease.ts',
		changes: [
			['		this.#task.wakeIn(this.held ?', '		if (this.held) this.#task.wakeIn(this.held ?'],
		],
		simulations: [crashedProjections],
	},
	{
		name: 'order per key broken',
		story: 'Each event gets its own queue, so that a slow one does not delay the next.',
		file: 'packages/flotilla/src/features/events/model/key-queues.ts',
		changes: [
			[
				'const queue = this.#queues.get(event.orderingKey);',
				'const queue = this.#queues.get(event.id);',
			],
		],
		simulations: [choreography],
	},
	{
		name: 'failed key overtaken',
		story: 'A failed key has left the memory, so its next event begins a new queue like any other.',
		file: 'packages/flotilla/src/features/events/runner/reader-queue.ts',
		changes: [[' || this.mayHaveParked) return false;', ') return false;']],
		simulations: [parkedKeys],
	},
	{
		name: 'new event lost in a rollout',
		story: 'A subscription begins when the subscriber announces it.',
		file: 'packages/flotilla/src/features/events/store/expected-subscriptions.ts',
		changes: [['undecided.filter((event) => !kept.includes(event))', '[] as string[]']],
		simulations: [newEvent],
	},
	{
		name: 'new event overtaken in a rollout',
		story:
			'The subscriber gets a new event after its update, so the key can continue in the meantime.',
		file: 'packages/flotilla/src/features/events/store/expected-subscriptions.ts',
		changes: [['expected.length === 0', 'true']],
		simulations: [newEventInOrder],
	},
	{
		name: 'cursor before the effect',
		story:
			'A projection claims a batch by moving its cursor, and applies it in a second transaction.',
		file: 'packages/flotilla/src/features/projections/generation-writer.ts',
		changes: [
			['next, await this.#batchOf(page.events))', 'next, async () => {})'],
			[
				'this.generation = next;',
				'this.generation = next; await store.database.transaction(await this.#batchOf(page.events));',
			],
		],
		simulations: [projections],
	},
	{
		name: 'lease of a projection taken for a lock',
		story:
			'Only the holder of the lease writes a projection, so its batch applies wherever the cursor is.',
		file: 'packages/flotilla/src/features/projections/generation-store.ts',
		changes: [['if (changes > 0) await apply(session);', 'await apply(session);']],
		simulations: [pausedProjections],
	},
	{
		name: 'projection rests while another instance waits',
		story:
			'A waiting read wakes the projections on the same instance, which is assumed to write them.',
		file: 'packages/flotilla/src/features/projections/projection-moves.ts',
		changes: [['		this.#database.notify(messages.awaited);\n', '']],
		simulations: [promptProjections],
	},
	{
		name: 'cursor passes the end of a shared page',
		story:
			'A projection takes the events up to the polled head, and the position of the whole page.',
		file: 'packages/flotilla/src/features/projections/paced-log.ts',
		changes: [['until: Math.min(page.until, end),', 'until: page.until,']],
		simulations: [projections],
	},
	{
		name: 'rebuild in place',
		story: 'A rebuild is quick, so queries read its tables from the start.',
		file: 'packages/flotilla/src/features/projections/generation-store.ts',
		changes: [
			[
				'			return this.#create(session, projection);',
				"const next = await this.#create(session, projection); await session.query(sql`update flotilla_views set state = case state when 'building' then 'live' else 'retired' end`); return next;",
			],
		],
		simulations: [projections],
	},
	{
		name: 'token ahead of its position',
		story:
			'An event has committed when its token comes back, so the known head of the log includes it.',
		file: 'packages/flotilla/src/features/projections/projection-reads.ts',
		changes: [
			['log.position({ place }),', 'Promise.resolve(log.head ?? log.position({ place })),'],
		],
		simulations: [projections],
	},
	{
		name: 'gap where catching up meets live',
		story: 'A stream that has replayed the log continues with the events from now on.',
		file: 'packages/flotilla/src/features/event-streaming/event-stream.ts',
		changes: [
			[
				'		isLive = cursor.position === page.head;',
				'const wasLive = isLive; isLive = cursor.position === page.head; if (isLive && !wasLive) cursor = await retryWhileUnavailable(reading, () => log.position({ place: latest }));',
			],
		],
		simulations: [projections],
	},
	{
		name: 'sync skipped',
		story: 'The database no longer waits for the disk: twice as fast, says the benchmark.',
		file: 'packages/flotilla/src/database/sqlite/durability.ts',
		changes: [['synchronous = full', 'synchronous = off']],
		simulations: [oneProcess],
	},
	{
		name: 'optimistic version check dropped',
		story: 'The update no longer asks whether somebody else has changed the row.',
		file: 'packages/flotilla/src/database/rows/versioned-rows.ts',
		changes: [['version !== expect', 'version < expect']],
		simulations: [warehouse],
	},
	{
		name: 'cached read across instances',
		story: 'Each instance keeps the stock that it has read, and forgets it when it writes itself.',
		file: 'examples/shop/products/src/service.ts',
		changes: [
			['export const products =', 'const cached = new Map();\n\nexport const products ='],
			[
				'await read((t) => stocks.find(t, sku));',
				'cached.get(sku) ?? (await read((t) => stocks.find(t, sku)));\ncached.set(sku, stock);',
			],
			['const change = await', 'cached.delete(sku);\nconst change = await'],
		],
		simulations: [warehouse],
	},
	{
		name: 'event emitted before validation',
		story: 'The stock is promised first, and looked at afterwards.',
		file: 'examples/shop/products/src/service.ts',
		changes: [
			[
				'					if (await reserve(t, orderId, lines)) t.emit.stockReserved({ orderId, userId, total });\n					else t.emit.stockRefused({ orderId });',
				'					t.emit.stockReserved({ orderId, userId, total });\n					if (!(await reserve(t, orderId, lines))) t.emit.stockRefused({ orderId });',
			],
		],
		simulations: [choreography],
	},
	{
		name: 'cancellation that comes first is forgotten',
		story: 'A payment that nobody has heard of yet needs no mark when its order is cancelled.',
		file: 'examples/shop/payments/src/payment.ts',
		changes: [
			[
				"	if (state === undefined) return 'void';\n	return state",
				'	if (state === undefined) return undefined;\n	return state',
			],
		],
		simulations: [choreography],
	},
	{
		name: 'late news overwrites a cancellation',
		story: 'An order that was paid is confirmed, whatever had become of it in the meantime.',
		file: 'examples/shop/orders/src/status.ts',
		changes: [
			[
				"	if (status !== 'pending') return undefined;",
				"	if (status === 'rejected') return undefined;",
			],
		],
		simulations: [fleet],
	},
	{
		name: 'compensation forgets the pieces',
		story: 'A rejected order deletes its reservations and forgets the count of reserved pieces.',
		file: 'examples/shop/products/src/stock.ts',
		changes: [
			[
				'	for (const { sku, quantity } of lines) await changeReserved(t, sku, -quantity);\n',
				'	for (const { sku } of lines) await changeReserved(t, sku, 0);\n',
			],
		],
		simulations: [fleet],
	},
	{
		name: 'non-deterministic decision',
		story:
			'An identifier begins with the number of the thread, so that no two threads make the same.',
		file: 'examples/shop/orders/src/new-order.ts',
		changes: [
			[
				"import { randomUUIDv7 } from 'node:crypto';\n",
				"import { randomUUIDv7 } from 'node:crypto';\nimport { threadId } from 'node:worker_threads';\n",
			],
			['		id: randomUUIDv7(),', "		id: threadId + '-' + randomUUIDv7(),"],
		],
		simulations: [fleet],
		isUnrepeatable: true,
	},
	{
		name: 'a number is free too early',
		story:
			'The numbers of exchanges that have ended are used again, the lowest first, to keep them small.',
		file: 'packages/flotilla/src/transport/client-connection.ts',
		changes: [
			[
				'		do this.#lastExchange = (this.#lastExchange + 1) >>> 0;\n',
				'		this.#lastExchange = 0;\n		do this.#lastExchange = (this.#lastExchange + 1) >>> 0;\n',
			],
		],
		simulations: [fleet],
	},
	{
		name: "a key is anybody's",
		story: 'An idempotency key is long enough to be unique, so it need not say whose it is.',
		file: 'packages/flotilla/src/work/idempotency-key.ts',
		changes: [['identityOf({ issuer, subject })', "identityOf({ issuer, subject: '' })"]],
		simulations: [fleet],
	},
	{
		name: 'orders of others are found',
		story: 'An id is unique, so the user is not needed to find an order.',
		file: 'examples/shop/orders/src/order.ts',
		changes: [['owner === userId', 'owner <= userId']],
		simulations: [fleet],
	},
	{
		name: 'a page loses its last order',
		story:
			'The next page begins behind the last order that was read, which was one more than shown.',
		file: 'examples/shop/orders/src/by-customer.ts',
		changes: [
			[
				'found.length > limit ? items.at(-1) : undefined',
				'found.length > limit ? found.at(-1) : undefined',
			],
		],
		simulations: [fleet],
	},
	{
		name: 'a cancellation takes out revenue that never came',
		story: 'A cancelled order leaves the sums, and nobody asks whether it was confirmed before.',
		file: 'examples/shop/orders/src/sales.ts',
		changes: [['and is_counted = $', 'and is_counted <= $']],
		simulations: [fleet],
	},
	{
		name: 'a rejected order can be cancelled',
		story: 'Cancelling an order that has been rejected does no harm, for nothing of it is left.',
		file: 'examples/shop/orders/src/service.ts',
		changes: [
			[
				"if (order.status === 'rejected') {",
				"if (order.status === 'rejected' && order.lines.length === 0) {",
			],
		],
		simulations: [fleet],
	},
	{
		name: 'an instance remembers orders',
		story: 'An order that was confirmed is final, so it need not be read again.',
		file: 'examples/shop/orders/src/service.ts',
		changes: [
			['export function orders(', 'const remembered = new Map();\n\nexport function orders('],
			[
				'const order = await read((t) => findOrder(t, principal.subject, id));\n',
				"				const order = remembered.get(id) ?? (await read((t) => findOrder(t, principal.subject, id)));\n				if (order?.status === 'confirmed') remembered.set(id, order);\n",
			],
		],
		simulations: [fleet],
	},
	{
		name: 'the last pieces are rejected',
		story: 'Somebody wanted to keep one piece for the shop window.',
		file: 'examples/shop/products/src/stock.ts',
		changes: [
			['stock.onHand - stock.reserved < quantity', 'stock.onHand - stock.reserved <= quantity'],
		],
		simulations: [fleet],
	},
	{
		name: 'a connection for each call',
		story: 'A connection that was just made is never stale, so none is kept.',
		file: 'packages/flotilla/src/call/attempt.ts',
		changes: [
			[
				'		this.#owner.succeeded(response);',
				'		this.#connection.retire();\n		this.#owner.succeeded(response);',
			],
		],
		simulations: [quiet],
	},
	{
		name: 'a lost connection ends a stream',
		story: 'When the connection is gone no more items can come, so the loop over them may end.',
		file: 'packages/flotilla/src/call/remote-items.ts',
		changes: [
			[
				"				this.#finish(new FlotillaError('FLOTILLA_CONNECTION_LOST', message, { effect: 'none' }));",
				"				this.#finish(message === '' ? new FlotillaError('FLOTILLA_CONNECTION_LOST', message) : undefined);",
			],
		],
		simulations: [fleet],
	},
	{
		name: 'nothing is tried again',
		story: 'A call that failed is the business of its caller, who knows best whether to try again.',
		file: 'packages/flotilla/src/call/retry.ts',
		changes: [['	return retried.has(code);', '	return false;']],
		simulations: [hiccups],
	},
	{
		name: 'a circuit breaker never closes',
		story: 'An instance that failed too often gets no probe, and so no call ever again.',
		file: 'packages/flotilla/src/transport/resilience/circuit-breaker.ts',
		changes: [['|| nowMs >= this.#probeAtMs', '|| nowMs < 0']],
		simulations: [foundAgain],
	},
	{
		name: 'every caller probes at once',
		story: 'A breaker that is half open is not open, so calls may pass.',
		file: 'packages/flotilla/src/transport/resilience/circuit-breaker.ts',
		changes: [["return this.#state === 'closed' ||", "return this.#state !== 'open' ||"]],
		simulations: [spared],
	},
	{
		name: 'a burst of calls is placed before one begins',
		story: 'The choice of an instance may be a promise, and awaiting a value does no harm.',
		file: 'packages/flotilla/src/call/until-response.ts',
		changes: [
			[
				'if (chosen instanceof Promise) this.#sendWhenConnected(chosen);',
				'if (chosen) this.#sendWhenConnected(Promise.resolve(chosen));',
			],
		],
		simulations: [spared],
	},
	{
		name: 'a hasty caller opens the breaker for all',
		story: 'A call that misses its deadline speaks against the instance, however short that was.',
		file: 'packages/flotilla/src/call/attempt.ts',
		changes: [['isImpatience(error.code, tookMs, timeoutMs)', 'false']],
		simulations: [spared],
	},
	{
		name: 'the budget forgets retries that wait',
		story: 'A retry loads the service when it is sent, so it counts from then on.',
		file: 'packages/flotilla/src/transport/resilience/retry-budget.ts',
		changes: [
			['this.#calls.add(nowMs, true);', 'setTimeout(() => this.#calls.add(nowMs, true), 10);'],
		],
		simulations: [spared],
	},
	{
		name: 'a pause is a prohibition',
		story: 'An instance that could not be reached is left alone for a while, even the only one.',
		file: 'packages/flotilla/src/transport/discovery/links.ts',
		changes: [['(isPaused && !isNeeded)', 'isPaused']],
		simulations: [spared],
	},
	{
		name: 'the link of a forgotten instance is kept',
		story: 'The registry loses an instance for a moment. Its connections are closed from then on.',
		file: 'packages/flotilla/src/transport/discovery/instances.ts',
		changes: [
			['		for (const service of this.#services.values()) service.registryChanged();\n', ''],
		],
		simulations: [foundAgain],
	},
	{
		name: 'a planned stop cuts calls in progress',
		story:
			'A process that is asked to stop closes its connections first, so that nothing new arrives.',
		file: 'packages/flotilla/src/run/running-fleet.ts',
		changes: [['		await this.#peers.drain();\n', '		this.#peers.close();\n']],
		simulations: [replacement],
	},
	{
		name: 'a caller never pings',
		story: 'TCP notices by itself when the other machine is gone.',
		file: 'packages/flotilla/src/transport/client-connection.ts',
		changes: [
			[
				'Math.min(this.#receivedMs, this.#outgoing.lastMs) < quietMs',
				'Math.min(this.#receivedMs, this.#outgoing.lastMs) < quietMs * 1_000',
			],
		],
		simulations: ['jobs stay with a stalled instance until it is gone'],
	},
	{
		name: 'a key in use is not compared',
		story: 'A command that arrives while another one with its key runs is a repetition of it.',
		file: 'packages/flotilla/src/work/command.ts',
		changes: [['leader.inputDigest !== inputDigest', 'inputDigest !== inputDigest']],
		simulations: [fleet],
	},
	{
		name: 'a declined payment is called out of stock',
		story: 'The two rejections look the same to the customer.',
		file: 'examples/shop/orders/src/choreography.ts',
		changes: [["settle(t, orderId, 'declined')", "settle(t, orderId, 'outOfStock')"]],
		simulations: [choreography],
	},
	{
		name: 'commit sent before it is decided',
		story: 'All participants have voted yes, so they can commit while the decision is written.',
		file: 'packages/flotilla/src/features/two-phase-commit/coordinator.ts',
		changes: [
			[
				'			const { participants } = run;\n',
				"\t\t\tconst { participants } = run;\n\t\t\tawait this.#notifySoon(transaction, participants, 'commit');\n",
			],
		],
		simulations: [wallets],
	},
	{
		name: 'abort that nobody writes down',
		story:
			'A participant asks about a transaction without a decision. It was aborted, so there is nothing to record.',
		file: 'packages/flotilla/src/features/two-phase-commit/coordinator.ts',
		changes: [['return recover(database, transaction, host.clock.wallMs());', "return 'abort';"]],
		simulations: [wallets],
	},
	{
		name: 'lost COMMIT of a decision taken for an abort',
		story: 'The decision could not be stored, so all participants abort.',
		file: 'packages/flotilla/src/features/two-phase-commit/coordinator.ts',
		changes: [
			[
				"		if (isFlotillaError(error) && error.effect === 'none') return 'abort';",
				"		if (error) return 'abort';",
			],
		],
		simulations: [unheard],
	},
	{
		name: 'unreadable decision taken for an abort',
		story: 'Without a decision that can be read, a transaction is presumed to have aborted.',
		file: 'packages/flotilla/src/features/two-phase-commit/coordinator.ts',
		changes: [['.catch(() => undefined);', ".catch(() => 'abort' as const);"]],
		simulations: [unheard],
	},
	{
		name: 'decisions wait for a connection like all others',
		story: 'A database has ten connections, so ten transactions may write at once.',
		file: 'packages/flotilla/src/database/server/server-database.ts',
		changes: [['Math.max(1, size.connectionsMax - 1)', 'size.connectionsMax']],
		simulations: [crowd],
	},
	{
		name: 'writers beside a prepared transaction',
		story: 'SQLite has rolled the transaction back until its decision, so others may write.',
		file: 'packages/flotilla/src/database/sqlite/standstill.ts',
		changes: [['{ id: this.#parts.findPrepared() }', '{ id: undefined }']],
		simulations: [embeddedWallets],
	},
	{
		name: 'dead process stays in the registry',
		story: 'A process leaves the registry when it stops, so whatever is listed there runs.',
		file: 'packages/flotilla/src/database/leases/membership.ts',
		changes: [['(isProbed(grant) ? leaseMs : idleLeaseMs)', 'Infinity']],
		simulations: [registry],
	},
	{
		name: 'forgotten process does not come back',
		story: 'Others have declared this process dead, so it must not enter again.',
		file: 'packages/flotilla/src/database/leases/membership.ts',
		changes: [
			[
				'this.#own = { name, holder };',
				"if (this.#own?.name.startsWith('instances/')) return;\n\t\tthis.#own = { name, holder };",
			],
		],
		simulations: [registry],
	},
	{
		name: 'upcaster skipped for an event that fits',
		story: 'An event that matches the current schema needs no conversion.',
		file: 'packages/flotilla/src/features/events/model/stored-data.ts',
		changes: [
			[
				'	return schemaVersion === undefined\n',
				"	if (!('issues' in type.data.check(JSON.parse(data)))) return { value: JSON.parse(data) };\n	return schemaVersion === undefined\n",
			],
		],
		simulations: [units],
	},
	{
		name: 'job runs without its schema version',
		story: 'The sender of a job calls the command itself, so the input has its version.',
		file: 'packages/flotilla/src/features/jobs/runner/attempt.ts',
		changes: [['			schemaVersion,\n', '']],
		simulations: [units],
	},
	...rewindBugs,
];
