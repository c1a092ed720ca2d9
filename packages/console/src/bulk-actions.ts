import { setTimeout as sleep } from 'node:timers/promises';
import {
	type AdminConnection,
	adminClient,
	applyInBulk,
	type BulkClient,
	type BulkSelection,
	describeFailure,
	JobsAdmin,
	SagasAdmin,
	selectInBulk,
	WorkAdmin,
} from 'flotilla/admin';
import type { AuditLog } from './audit-log.ts';
import { filterText, itemsText } from './bulk-text.ts';
import type { BulkAction, BulkProposal } from './contract.ts';
import { failedAgain } from './failed-again.ts';
import { limits } from './limits.ts';

interface Entry {
	shown: BulkAction;
	/** Only while the action is `ready`. */
	selection?: BulkSelection | undefined;
	readonly app: AdminConnection;
	readonly stop: AbortController;
	/** Settles when nothing runs for it any more. */
	idle?: Promise<void>;
}

interface Start {
	/** The operator, for the audit log. */
	readonly subject: string;
	readonly perSecond: number;
	readonly all?: boolean | undefined;
}

/**
 * The latest bulk actions. They run here, so that they outlast a page, and end with the console:
 *
 *   counting ──> ready ──> running ──> done, stopped or failed
 */
export class BulkActions implements AsyncDisposable {
	readonly #entries = new Map<string, Entry>();
	readonly #audit: AuditLog;

	constructor(audit: AuditLog) {
		this.#audit = audit;
	}

	/** Newest first. */
	list(): BulkAction[] {
		return [...this.#entries.values()].map(({ shown }) => shown).reverse();
	}

	/** Describes an action for the audit log. */
	describe(id: string): { readonly action: string; readonly target: string } {
		const shown = this.#entries.get(id)?.shown;
		if (shown === undefined) return { action: 'bulk action', target: id };
		const filter = filterText(shown, (time) => time.toJSON());
		return {
			action: `${shown.action} in bulk`,
			target: `${itemsText(shown, shown.total)} (filter: ${filter})`,
		};
	}

	/** Begins to find the items. It changes nothing. @returns False if too many actions are busy. */
	prepare(id: string, proposal: BulkProposal, app: AdminConnection): boolean {
		if (this.#entries.has(id)) return true;
		if (!this.#makeRoom()) return false;
		const counts = {
			total: 0,
			changed: 0,
			skipped: 0,
			stillFailed: 0,
			failedAgain: 0,
			examples: [],
		};
		const shown: BulkAction = { ...proposal, ...counts, id, state: 'counting', problem: '' };
		const entry: Entry = { shown, app, stop: new AbortController() };
		this.#entries.set(id, entry);
		entry.idle = count(entry).catch((error: Error) => fail(entry, error));
		return true;
	}

	/** Returns the reason if it has not begun. */
	start(id: string, start: Start): string | undefined {
		const entry = this.#entries.get(id);
		const selection = entry?.selection;
		if (entry === undefined || selection === undefined) {
			return 'This bulk action is not ready, has begun already, or was replaced by newer ones.';
		}
		if (Object.keys(entry.shown.filter).every((name) => name === 'ignoreCase') && !start.all) {
			return 'A bulk action without a filter needs `all: true`.';
		}
		entry.selection = undefined;
		update(entry, { state: 'running' });
		entry.idle = this.#run(entry, selection, start).catch((error: Error) => fail(entry, error));
		return undefined;
	}

	/** Resolves after the batch that is in flight. Returns the reason if the action does not run. */
	async stop(id: string): Promise<string | undefined> {
		const entry = this.#entries.get(id);
		if (entry?.shown.state !== 'running') return 'This bulk action does not run.';
		entry.stop.abort();
		await entry.idle;
		return undefined;
	}

	async [Symbol.asyncDispose](): Promise<void> {
		for (const { stop } of this.#entries.values()) stop.abort();
		await Promise.all(this.#entries.values().map(({ idle }) => idle));
	}

	async #run(entry: Entry, selection: BulkSelection, { subject, perSecond }: Start): Promise<void> {
		try {
			const { total, changed, skipped, stillFailed } = await applyInBulk(selection, {
				perSecond,
				sleep,
				signal: entry.stop.signal,
				onProgress: (progress) => update(entry, progress),
			});
			update(entry, { state: changed + skipped + stillFailed < total ? 'stopped' : 'done' });
		} catch (error) {
			fail(entry, error as Error);
		}
		const { id, state, changed } = entry.shown;
		const { action, target } = this.describe(id);
		const end = { action: `${action}: ${state}`, target: `changed ${changed} of ${target}` };
		await this.#audit.record({ ...end, commandId: `${id} end`, subject }, async () => undefined);
		if (entry.shown.action === 'retry' && state === 'done') await recheck(entry, selection);
	}

	/** Forgets the oldest action that is not busy, if the limit is reached. */
	#makeRoom(): boolean {
		if (this.#entries.size < limits.bulkActions) return true;
		const oldest = this.list().findLast(({ state }) => state !== 'counting' && state !== 'running');
		if (oldest === undefined) return false;
		this.#entries.get(oldest.id)?.stop.abort();
		return this.#entries.delete(oldest.id);
	}
}

async function count(entry: Entry): Promise<void> {
	const { app } = entry;
	const { list, action, filter, service } = entry.shown;
	// The operator API checks the action and the filter.
	const client = {
		sagas: adminClient(SagasAdmin, app),
		jobs: adminClient(JobsAdmin, app),
		work: adminClient(WorkAdmin, app),
	}[list] as BulkClient<string, object>;
	const selection = await selectInBulk(client, { action, filter }, { service });
	const missing = `Some may be missing. ${selection.failures.map(describeFailure).join(' ')}`;
	entry.selection = selection;
	update(entry, {
		state: 'ready',
		total: selection.total,
		problem: selection.isComplete ? '' : missing,
	});
}

async function recheck(entry: Entry, selection: BulkSelection): Promise<void> {
	const { signal } = entry.stop;
	for (const waitMs of limits.recheckAfterMs) {
		await sleep(waitMs, undefined, { signal }).catch(() => {});
		if (signal.aborted) return;
		// If the app does not respond, the last count stays.
		update(entry, await failedAgain(entry.app, entry.shown, selection).catch(() => ({})));
	}
}

function fail(entry: Entry, { message }: Error): void {
	update(entry, { state: 'failed', problem: message });
}

function update(entry: Entry, changes: Partial<BulkAction>): void {
	entry.shown = { ...entry.shown, ...changes };
}
