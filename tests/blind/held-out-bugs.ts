// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import type { Bug } from './bugs.ts';

/** Model-written without sight of the simulator's checks. No check was written with them in view before their first attempt. */
export const heldOutBugs: readonly Bug[] = [
	{
		name: 'airline-seat-chosen-early',
		app: 'airline',
		isConcurrent: true,
		kind: 'check-then-act',
		description:
			'The search for a free seat precedes the transaction, so two passengers get one seat.',
		file: 'flights.ts',
		find: 'return tx(async (t) => {\n\t\t\t\tconst free = await findFreeSeat(t, flightId, cabin);',
		replace:
			'const free = await read((t) => findFreeSeat(t, flightId, cabin));\n\t\t\treturn tx(async (t) => {',
	},
	{
		name: 'airline-gift-overdraws',
		app: 'airline',
		isConcurrent: true,
		kind: 'check-then-act',
		description:
			'A gift checks a balance from before its transaction, so concurrent gifts overdraw the account.',
		file: 'loyalty.ts',
		find: 'await tx(async (t) => {\n\t\t\t\tconst giver = await find(t, principal.subject);',
		replace:
			'const giver = await read((t) => find(t, principal.subject));\n\t\t\tawait tx(async (t) => {',
	},
	{
		name: 'airline-gift-to-self',
		app: 'airline',
		kind: 'lost update',
		description:
			'A gift writes both balances from earlier values, so a gift to oneself creates miles.',
		file: 'loyalty.ts',
		find: 'if (!giver || !(await find(t, memberId))) throw errors.notFound({});\n\t\t\t\tif (giver.balanceMiles < miles) throw errors.tooFewMiles({});\n\t\t\t\tawait post(t, giver.memberId, -miles);\n\t\t\t\tawait post(t, memberId, miles);',
		replace:
			'const receiver = await find(t, memberId);\n\t\t\t\tif (!giver || !receiver) throw errors.notFound({});\n\t\t\t\tif (giver.balanceMiles < miles) throw errors.tooFewMiles({});\n\t\t\t\tawait t.run`insert into entries (member_id, miles) values (${giver.memberId}, ${-miles}), (${memberId}, ${miles})`;\n\t\t\t\tawait t.run`update accounts set balance_miles = ${giver.balanceMiles - miles} where member_id = ${giver.memberId}`;\n\t\t\t\tawait t.run`update accounts set balance_miles = ${receiver.balanceMiles + miles} where member_id = ${memberId}`;',
	},
	{
		name: 'airline-upgrade-keeps-miles',
		app: 'airline',
		kind: 'missing compensation',
		description: 'An upgrade that finds no seat keeps the miles.',
		file: 'bookings.ts',
		find: 'call.loyalty.try.redeem(price), {\n\t\t\t\t\tcompensateWith: ({ loyalty }) => loyalty.refund({ redemptionId: commandId }),\n\t\t\t\t});',
		replace: 'call.loyalty.try.redeem(price));',
	},
	{
		name: 'airline-wrong-seat-released',
		app: 'airline',
		kind: 'wrong compensation',
		description:
			'A rejected upgrade releases the economy seat, and keeps the business seat forever.',
		file: 'bookings.ts',
		find: 'flights.releaseSeat({ holdId: commandId })',
		replace: 'flights.releaseSeat({ holdId: holdId })',
	},
	{
		name: 'airline-upgrade-trusts-first-step',
		app: 'airline',
		isConcurrent: true,
		kind: 'stale check in a saga',
		description:
			'The last step upgrades a booking that another request has cancelled or upgraded, which leaks a seat and miles.',
		file: 'bookings.ts',
		find: "where id = ${bookingId} and status = 'confirmed' and cabin = 'economy' returning *",
		replace: 'where id = ${bookingId} returning *',
	},
	{
		name: 'airline-booked-after-closing',
		app: 'airline',
		isConcurrent: true,
		kind: 'order assumed',
		description:
			'A booking assumes that it commits before the event that closes its flight, and stays confirmed forever.',
		file: 'bookings.ts',
		find: 'if (await isClosed(t, flightId)) throw errors.noSeat({});\n\t\t\t\t\tif (await isBooked',
		replace: 'if (await isBooked',
	},
	{
		name: 'airline-cancelled-booking-flies',
		app: 'airline',
		kind: 'missing state guard',
		description: 'A departure marks cancelled bookings as flown, and they earn miles.',
		file: 'bookings.ts',
		find: "set status = 'flown' where flight_id = ${flightId} and status = 'confirmed'",
		replace: "set status = 'flown' where flight_id = ${flightId}",
	},
	{
		name: 'airline-release-after-commit',
		app: 'airline',
		isConcurrent: true,
		kind: 'dual write',
		description:
			'A cancellation releases the seat with a call after its commit, so a failure in between leaks the seat.',
		file: 'bookings.ts',
		find: "cancel: ({ bookingId }, { principal, errors }) =>\n\t\t\ttx(async (t) => {\n\t\t\t\tconst own = await findOwn(t, bookingId, principal.subject);\n\t\t\t\tif (own === undefined) throw errors.notFound({});\n\t\t\t\tif (own.status !== 'confirmed') throw errors.notCancellable({});\n\t\t\t\tawait t.run`update bookings set status = 'cancelled' where id = ${bookingId}`;\n\t\t\t\tt.enqueue.flights.releaseSeat({ holdId: own.holdId });\n\t\t\t\tif (own.redemptionId) t.enqueue.loyalty.refund({ redemptionId: own.redemptionId });\n\t\t\t}),",
		replace:
			"cancel: async ({ bookingId }, { principal, errors }) => {\n\t\t\tlet holdId = '';\n\t\t\tawait tx(async (t) => {\n\t\t\t\tconst own = await findOwn(t, bookingId, principal.subject);\n\t\t\t\tif (own === undefined) throw errors.notFound({});\n\t\t\t\tif (own.status !== 'confirmed') throw errors.notCancellable({});\n\t\t\t\tawait t.run`update bookings set status = 'cancelled' where id = ${bookingId}`;\n\t\t\t\tholdId = own.holdId;\n\t\t\t\tif (own.redemptionId) t.enqueue.loyalty.refund({ redemptionId: own.redemptionId });\n\t\t\t});\n\t\t\tawait call.flights.releaseSeat({ holdId });\n\t\t},",
	},
	{
		name: 'airline-miles-for-non-member',
		app: 'airline',
		kind: 'poison event',
		description:
			'The subscriber assumes that every passenger is a member, and fails forever for the others.',
		file: 'loyalty.ts',
		find: 'if ((await find(t, passenger)) === undefined) return;\n\t\t\t\tawait post(t, passenger, miles);',
		replace: 'await post(t, passenger, miles);',
	},
	{
		name: 'helpdesk-purchase-overwrites-balance',
		app: 'helpdesk',
		isConcurrent: true,
		kind: 'lost update',
		description:
			'A purchase writes a balance that it read before its transaction, and erases concurrent changes.',
		file: 'hours.ts',
		find: 'buy: ({ hours }, { principal }) =>\n\t\t\ttx(async (t) => {\n\t\t\t\tawait t.run`insert into accounts values (${principal.subject}, 0, 0) on conflict do nothing`;\n\t\t\t\treturn t.one(Balance)`\n\t\t\t\t\tupdate accounts set bought_hours = bought_hours + ${hours}, available_hours = available_hours + ${hours}\n\t\t\t\t\twhere customer = ${principal.subject} returning available_hours`;\n\t\t\t}),',
		replace:
			'buy: async ({ hours }, { principal }) => {\n\t\t\tconst before = await read((t) => findBalance(t, principal.subject));\n\t\t\treturn tx(async (t) => {\n\t\t\t\tawait t.run`insert into accounts values (${principal.subject}, 0, 0) on conflict do nothing`;\n\t\t\t\treturn t.one(Balance)`\n\t\t\t\t\tupdate accounts set bought_hours = bought_hours + ${hours}, available_hours = ${before.availableHours + hours}\n\t\t\t\t\twhere customer = ${principal.subject} returning available_hours`;\n\t\t\t});\n\t\t},',
	},
	{
		name: 'helpdesk-work-is-lost',
		app: 'helpdesk',
		isConcurrent: true,
		kind: 'lost update',
		description: 'Two agents log work from the same earlier total, so one entry is never billed.',
		file: 'tickets.ts',
		find: 'await tx(async (t) => {\n\t\t\t\tconst ticket = await find(t, ticketId);',
		replace: 'const ticket = await read((t) => find(t, ticketId));\n\t\t\tawait tx(async (t) => {',
	},
	{
		name: 'helpdesk-handover-overloads',
		app: 'helpdesk',
		isConcurrent: true,
		kind: 'check-then-act',
		description:
			'A handover checks a load from before its transaction, so the agent exceeds the capacity.',
		file: 'agents.ts',
		find: 'await tx(async (t) => {\n\t\t\t\tconst target = await find(t, agentId);',
		replace: 'const target = await read((t) => find(t, agentId));\n\t\t\tawait tx(async (t) => {',
	},
	{
		name: 'helpdesk-credit-repeats',
		app: 'helpdesk',
		kind: 'non-idempotent subscriber',
		description: 'A reopened ticket that misses its SLA again earns a second credit.',
		file: 'hours.ts',
		find: 'if (changes > 0) await add(t, customer, 1);',
		replace: 'await add(t, customer, 1);',
	},
	{
		name: 'helpdesk-withdrawal-under-another-key',
		app: 'helpdesk',
		isConcurrent: true,
		kind: 'order assumed across keys',
		description:
			'A withdrawal uses the bare id as its key and can overtake the queued event, so the ticket occupies an agent forever.',
		file: 'tickets.ts',
		find: 't.emit.ended({ ...about(ticketId), workedHours: ticket.workedHours });',
		replace:
			't.emit.ended({ ticketId, reference: String(ticketId), workedHours: ticket.workedHours });',
	},
	{
		name: 'helpdesk-late-assignment-revives',
		app: 'helpdesk',
		isConcurrent: true,
		kind: 'late event',
		description: 'A late assignment revives a withdrawn or resolved ticket.',
		file: 'tickets.ts',
		find: "and round = ${round} and status in ('queued', 'assigned')",
		replace: 'and round = ${round}',
	},
	{
		name: 'helpdesk-timer-closes-reopened',
		app: 'helpdesk',
		kind: 'stale timer',
		description:
			'The timer of an earlier resolution closes a ticket that the customer has reopened.',
		file: 'tickets.ts',
		find: "where id = ${ticketId} and status = 'resolved' and round = ${round}",
		replace: 'where id = ${ticketId}',
	},
	{
		name: 'helpdesk-draft-stays',
		app: 'helpdesk',
		kind: 'missing compensation',
		description:
			'A ticket without enough hours stays a draft in the list of its customer, who cannot withdraw it.',
		file: 'tickets.ts',
		find: "returning id`,\n\t\t\t\t\t{\n\t\t\t\t\t\tcompensate: async ({ id }, t) => {\n\t\t\t\t\t\t\tawait t.run`update tickets set status = 'withdrawn' where id = ${id}`;\n\t\t\t\t\t\t},\n\t\t\t\t\t},",
		replace: 'returning id`,',
	},
	{
		name: 'helpdesk-handover-keeps-load',
		app: 'helpdesk',
		kind: 'counter drift',
		description:
			'A handover does not lower the load of the previous agent, who loses that capacity forever.',
		file: 'agents.ts',
		find: 'await changeLoad(t, current.agentId, -1);\n\t\t\t\tawait assign(t, ticketId, agentId);',
		replace: 'await assign(t, ticketId, agentId);',
	},
	{
		name: 'helpdesk-reopen-without-event',
		app: 'helpdesk',
		kind: 'missing event',
		description: 'A reopened ticket never reaches the queue of the agents.',
		file: 'tickets.ts',
		find: 't.emit.queued({ ...about(ticketId), round });\n\t\t\t\tt.enqueue',
		replace: 't.enqueue',
	},
];
