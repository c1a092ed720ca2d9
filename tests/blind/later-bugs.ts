// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import type { Bug } from './bugs.ts';

/** Model-written without sight of the generator or the bugs of bugs.ts. */
export const laterBugs: readonly Bug[] = [
	{
		name: 'overlap-checked-before-tx',
		app: 'clinic',
		isConcurrent: true,
		kind: 'check-then-act',
		description: 'The search for an overlapping slot comes before the transaction.',
		file: 'calendar.ts',
		find: 'return tx(async (t) => {\n\t\t\t\t\tconst other = await overlapping(t, slot);\n\t\t\t\t\tif (other !== undefined) throw errors.overlaps({ id: other.id });',
		replace:
			'const other = await read((t) => overlapping(t, slot));\nif (other !== undefined) throw errors.overlaps({ id: other.id });\nreturn tx(async (t) => {',
	},
	{
		name: 'sessions-from-stale-read',
		app: 'clinic',
		isConcurrent: true,
		kind: 'lost update',
		description: 'The sessions that are left are computed from a read before the transaction.',
		file: 'referrals.ts',
		find: 'await tx(async (t) => {\n\t\t\t\tconst referral = await find(t, id, patient);',
		replace: 'const referral = await read((t) => find(t, id, patient));\nawait tx(async (t) => {',
	},
	{
		name: 'slot-not-released',
		app: 'clinic',
		kind: 'missing compensation',
		description: 'A booking that the referral does not cover keeps its slot.',
		file: 'visits.ts',
		find: 'hold({ slotId, visitId }), {\n\t\t\t\t\tcompensateWith: ({ calendar }) => calendar.release({ visitId }),\n\t\t\t\t});',
		replace: 'hold({ slotId, visitId }));',
	},
	{
		name: 'session-not-given-back',
		app: 'clinic',
		isConcurrent: true,
		kind: 'missing compensation',
		description: 'A booking whose slot is withdrawn during the saga keeps its session.',
		file: 'visits.ts',
		find: 'use({ referralId, visitId }), {\n\t\t\t\t\tcompensateWith: ({ referrals }) => referrals.giveBack({ visitId }),\n\t\t\t\t});',
		replace: 'use({ referralId, visitId }));',
	},
	{
		name: 'withdrawal-before-visit',
		app: 'clinic',
		isConcurrent: true,
		kind: 'order assumed',
		description: 'The saga assumes that no withdrawal arrives before it has recorded the visit.',
		file: 'visits.ts',
		find: '// The slot may have been withdrawn since it was held.\n\t\t\t\t\tconst gone = await t.first(\n\t\t\t\t\t\tWithdrawal,\n\t\t\t\t\t)`select * from withdrawals where visit_id = ${visitId}`;\n\t\t\t\t\tif (gone !== undefined) throw errors.slotUnavailable({ id: slotId });',
		replace: '',
	},
	{
		name: 'late-lapse',
		app: 'clinic',
		kind: 'stale job',
		description: 'After two days the job lets a referral lapse that has been approved.',
		file: 'referrals.ts',
		find: "set status = 'lapsed' where id = ${id} and status = 'submitted'",
		replace: "set status = 'lapsed' where id = ${id}",
	},
	{
		name: 'random-visit-id',
		app: 'clinic',
		isConcurrent: true,
		kind: 'nondeterministic saga',
		description:
			'The saga makes the id of the visit outside of a step, so a replay has another one.',
		file: 'visits.ts',
		find: '{ commandId: visitId, principal, errors }) =>\n\t\t\tsaga(async (s) => {',
		replace: '{ principal, errors }) =>\nsaga(async (s) => {\nconst visitId = crypto.randomUUID();',
	},
	{
		name: 'use-declared-idempotent',
		app: 'clinic',
		isConcurrent: true,
		kind: 'unsafe retry',
		description: 'Using a session is declared idempotent, so a retry runs it again.',
		file: 'contracts.ts',
		find: '\tuse: {',
		replace: '\tuse: {\nidempotent: true,',
	},
	{
		name: 'release-after-commit',
		app: 'clinic',
		isConcurrent: true,
		kind: 'dual write',
		description:
			'Cancelling calls the other services after its commit, instead of emitting an event.',
		file: 'visits.ts',
		find: 'cancel: ({ id }, { principal, errors }) =>\n\t\t\ttx(async (t) => {\n\t\t\t\tconst own = await t.first(\n\t\t\t\t\tVisit,\n\t\t\t\t)`select * from visits where id = ${id} and patient = ${principal.subject}`;\n\t\t\t\tif (own === undefined || !(await cancel(t, id))) throw errors.notBooked({ id });\n\t\t\t\tt.emit.cancelled({ visitId: id });\n\t\t\t}),',
		replace:
			'cancel: async ({ id }, { principal, errors }) => {\nawait tx(async (t) => {\nconst own = await t.first(Visit)`select * from visits where id = ${id} and patient = ${principal.subject}`;\nif (own === undefined || !(await cancel(t, id))) throw errors.notBooked({ id });\n});\nawait call.calendar.release({ visitId: id });\nawait call.referrals.giveBack({ visitId: id });\n},',
	},
	{
		name: 'subscriber-expects-visit',
		app: 'clinic',
		isConcurrent: true,
		kind: 'order assumed',
		description:
			'The subscriber of withdrawals expects a visit, which a compensated booking never records.',
		file: 'visits.ts',
		find: 'if (await cancel(t, visitId)) t.emit.cancelled({ visitId });',
		replace:
			'const visit = await t.one(Visit)`select * from visits where id = ${visitId}`;\nif (await cancel(t, visit.id)) t.emit.cancelled({ visitId });',
	},
];
