/** A model-written mistake in one of the apps beside this file, as a replacement in its source text. */
export interface Bug {
	readonly name: string;
	/** The directory of the app. */
	readonly app: string;
	readonly kind: string;
	/** Whether it needs overlapping work, a crash or a retry. Otherwise it is sequential. */
	readonly isConcurrent?: true;
	readonly description: string;
	/** Relative to the directory of the app. */
	readonly file: string;
	/** Occurs exactly once in the file. */
	readonly find: string;
	readonly replace: string;
}

/** Written down before the simulator was tried on them, without reading its code. */
export const bugs: readonly Bug[] = [
	{
		name: 'reserve-checks-before-transaction',
		app: 'bikeshare',
		isConcurrent: true,
		kind: 'check-then-act',
		description:
			'Availability is checked before the transaction, so a bike is reserved twice, or while somebody rides it.',
		file: 'bikes.ts',
		find: `return tx(async (t) => {
				const bike = await find(t, bikeId);
				if (bike?.state !== 'available') throw errors.unavailable({ bikeId });`,
		replace: `const bike = await read((t) => find(t, bikeId));
			if (bike?.state !== 'available') throw errors.unavailable({ bikeId });
			return tx(async (t) => {`,
	},
	{
		name: 'dock-counts-before-transaction',
		app: 'bikeshare',
		isConcurrent: true,
		kind: 'check-then-act',
		description: 'Free docks are counted before the transaction, so two bikes get the last one.',
		file: 'bikes.ts',
		find: `await tx(async (t) => {
				if (!(await hasRoom(t, stationId, bikeId))) throw errors.noFreeDock({ stationId });`,
		replace: `const isFree = await read((t) => hasRoom(t, stationId, bikeId));
			if (!isFree) throw errors.noFreeDock({ stationId });
			await tx(async (t) => {`,
	},
	{
		name: 'top-up-from-stale-balance',
		app: 'bikeshare',
		isConcurrent: true,
		kind: 'lost update',
		description:
			'A top-up adds to a balance that it read earlier, and overwrites a fare or another top-up.',
		file: 'wallets.ts',
		find: `return tx(async (t) => {
				const wallet = await walletOf(t, rider);`,
		replace: `const wallet = await read((t) => walletOf(t, rider));
			return tx(async (t) => {`,
	},
	{
		name: 'deposit-not-released',
		app: 'bikeshare',
		kind: 'missing compensation',
		description: 'The deposit stays held when the bike cannot be unlocked.',
		file: 'rides.ts',
		find: `s.step('deposit', hold, {
					compensateWith: ({ wallets }) => wallets.releaseDeposit({ rideId }),
				});`,
		replace: "s.step('deposit', hold);",
	},
	{
		name: 'ride-ends-at-every-docking',
		app: 'bikeshare',
		kind: 'non-idempotent subscriber',
		description:
			'A second report of a docked bike ends its last ride again, and the rider pays twice.',
		file: 'rides.ts',
		find: `and bike_id = \${bikeId} and state in ('starting', 'riding')\``,
		replace: `and bike_id = \${bikeId}\``,
	},
	{
		name: 'balances-keyed-by-entry',
		app: 'bikeshare',
		isConcurrent: true,
		kind: 'order assumed across keys',
		description:
			"Bookings are ordered by entry instead of by rider, so an older balance overwrites a newer one on the rider's home screen.",
		file: 'contracts.ts',
		find: "key: 'rider'",
		replace: "key: 'entryId'",
	},
	{
		name: 'expiry-frees-any-bike',
		app: 'bikeshare',
		kind: 'stale timer',
		description:
			'The job of an old reservation makes the bike available although it is ridden or reserved again.',
		file: 'bikes.ts',
		find: `where id = \${reservation.bikeId} and reservation_id = \${reservation.reservationId}\``,
		replace: `where id = \${reservation.bikeId}\``,
	},
	{
		name: 'ride-id-outside-step',
		app: 'bikeshare',
		isConcurrent: true,
		kind: 'nondeterministic saga',
		description:
			'The id of the ride is random and made outside a step, so a resumed saga continues with another one.',
		file: 'rides.ts',
		find: 'const rideId = context.commandId;',
		replace: 'const rideId = crypto.randomUUID();',
	},
	{
		name: 'late-step-reopens-ride',
		app: 'bikeshare',
		isConcurrent: true,
		kind: 'late write',
		description:
			'The last step of the saga reopens a ride that has ended in the meantime, and its rider cannot start another.',
		file: 'rides.ts',
		find: `where id = \${rideId} and state = 'starting'\``,
		replace: `where id = \${rideId}\``,
	},
	{
		name: 'duration-from-two-clocks',
		app: 'bikeshare',
		kind: 'clock skew',
		description:
			'The duration is the difference between the clocks of two machines, and a negative one keeps the ride from ending.',
		file: 'rides.ts',
		find: 'Math.max(1, Math.ceil((emittedAtMs - ride.startedAtMs) / 60_000))',
		replace: 'Math.ceil((emittedAtMs - ride.startedAtMs) / 60_000)',
	},
	{
		name: 'submit-checks-before-transaction',
		app: 'expenses',
		isConcurrent: true,
		kind: 'check-then-act',
		description:
			'The status is checked before the transaction, so a double click submits a claim twice and reserves its budget twice.',
		file: 'claims.ts',
		find: `await tx(async (t) => {
					const claim = await find(t, claimId);
					if (claim?.employee !== principal.subject) throw errors.notFound({ claimId });
					if (claim.status !== 'draft') throw errors.wrongStatus({ status: claim.status });
					if (claim.totalMinor === 0) throw errors.empty({ claimId });`,
		replace: `const claim = await read((t) => find(t, claimId));
				if (claim?.employee !== principal.subject) throw errors.notFound({ claimId });
				if (claim.status !== 'draft') throw errors.wrongStatus({ status: claim.status });
				if (claim.totalMinor === 0) throw errors.empty({ claimId });
				await tx(async (t) => {`,
	},
	{
		name: 'total-from-stale-claim',
		app: 'expenses',
		isConcurrent: true,
		kind: 'lost update',
		description:
			'An item is added to a total that was read earlier, so one of two concurrent items is never paid.',
		file: 'claims.ts',
		find: `return tx(async (t) => {
					const claim = await find(t, claimId);
					if (claim?.employee !== principal.subject) throw errors.notFound({ claimId });
					if (claim.status !== 'draft') throw errors.wrongStatus({ status: claim.status });`,
		replace: `const claim = await read((t) => find(t, claimId));
				if (claim?.employee !== principal.subject) throw errors.notFound({ claimId });
				if (claim.status !== 'draft') throw errors.wrongStatus({ status: claim.status });
				return tx(async (t) => {`,
	},
	{
		name: 'rejection-returns-normally',
		app: 'expenses',
		kind: 'missing compensation',
		description:
			'The saga returns instead of throwing when a claim is not approved, so its budget stays reserved.',
		file: 'claims.ts',
		find: "if (!isApproved) throw errors.denied({ reason: 'not approved' });",
		replace: 'if (!isApproved) return;',
	},
	{
		name: 'transfer-expects-recorded-order',
		app: 'expenses',
		isConcurrent: true,
		kind: 'order assumed across services',
		description:
			'The subscriber expects that the saga has recorded the order, so a claim whose transfer comes first never becomes paid.',
		file: 'claims.ts',
		find: "and status in ('approved', 'ordered') returning",
		replace: "and status = 'ordered' returning",
	},
	{
		name: 'projection-reads-clock',
		app: 'expenses',
		kind: 'nondeterministic projection',
		description:
			'The projection takes the time of a payment from the clock, so a delay or a rebuild changes the report.',
		file: 'claims.ts',
		find: `\${event.emittedAtMs}`,
		replace: `\${Date.now()}`,
	},
	{
		name: 'batch-total-outside-transaction',
		app: 'expenses',
		isConcurrent: true,
		kind: 'side effect in a transaction',
		description:
			'The total is summed in a variable outside the transaction, and doubles when the transaction runs again.',
		file: 'payouts.ts',
		find: `return tx(async (t) => {
					let totalMinor = 0;`,
		replace: `let totalMinor = 0;
				return tx(async (t) => {`,
	},
	{
		name: 'timeout-counts-as-approval',
		app: 'expenses',
		kind: 'unhandled timeout',
		description:
			'The saga pays every claim that was not rejected, also one on which nobody decided in time.',
		file: 'claims.ts',
		find: "if (claim?.status === 'approved') return true;",
		replace: "if (claim?.status !== 'rejected') return true;",
	},
	{
		name: 'unknown-outcome-counts-as-failure',
		app: 'expenses',
		isConcurrent: true,
		kind: 'swallowed error',
		description:
			'Every error of the payout counts as a denial, so a claim whose response was lost is paid and can be submitted again.',
		file: 'claims.ts',
		find: "s.step('order', () => call.payouts.try.order(payout));",
		replace: `s.step('order', () =>
						call.payouts.try.order(payout).catch(() => ({ ok: false })),
					);`,
	},
	{
		name: 'shift-declared-idempotent',
		app: 'expenses',
		isConcurrent: true,
		kind: 'non-idempotent retry',
		description:
			'A command that moves an amount is declared idempotent, so a retry moves it again.',
		file: 'contracts.ts',
		find: "http: 'POST /budget-shifts',",
		replace: `http: 'POST /budget-shifts',
			idempotent: true,`,
	},
	{
		name: 'budget-checked-before-transaction',
		app: 'expenses',
		isConcurrent: true,
		kind: 'check-then-act',
		description:
			'The remaining budget is checked before the transaction, so concurrent claims exceed it.',
		file: 'budgets.ts',
		find: `reserve: ({ submissionId, costCenter, amountMinor }, { errors }) =>
				tx(async (t) => {
					const tenant = currentTenant();
					const known = await t.first(Reservation)\`
						select * from reservations where tenant = \${tenant} and id = \${submissionId}\`;
					if (known !== undefined) return;
					const { changes } = await t.run\`
						update budgets set reserved_minor = reserved_minor + \${amountMinor}
						where tenant = \${tenant} and cost_center = \${costCenter}
						and limit_minor - reserved_minor - spent_minor >= \${amountMinor}\`;
					if (changes === 0) throw errors.overBudget({ costCenter });
					await t.run\`
						insert into reservations
						values (\${tenant}, \${submissionId}, \${costCenter}, \${amountMinor}, 'held')\`;
				}),`,
		replace: `reserve: async ({ submissionId, costCenter, amountMinor }, { errors }) => {
				const budget = await read(
					(t) => t.first(Budget)\`
						select * from budgets where tenant = \${currentTenant()} and cost_center = \${costCenter}\`,
				);
				const left = budget ? budget.limitMinor - budget.reservedMinor - budget.spentMinor : 0;
				if (left < amountMinor) throw errors.overBudget({ costCenter });
				await tx(async (t) => {
					const tenant = currentTenant();
					const known = await t.first(Reservation)\`
						select * from reservations where tenant = \${tenant} and id = \${submissionId}\`;
					if (known !== undefined) return;
					await t.run\`
						update budgets set reserved_minor = reserved_minor + \${amountMinor}
						where tenant = \${tenant} and cost_center = \${costCenter}\`;
					await t.run\`
						insert into reservations
						values (\${tenant}, \${submissionId}, \${costCenter}, \${amountMinor}, 'held')\`;
				});
			},`,
	},
];
