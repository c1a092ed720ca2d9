import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { filterText, itemsText } from '../../bulk-text.ts';
import type { BulkAction, BulkProposal } from '../../contract.ts';
import { cannotChange, changesMade, newKey, send, useQuery } from '../state/api.ts';
import { lostSinceMs } from '../state/connection.ts';
import { Action, Dialog } from '../view/action.tsx';
import { Badge, Card, ErrorText, Meter, Notice, type Tone } from '../view/elements.tsx';
import { count, duration } from '../view/format.ts';
import { Table } from '../view/table.tsx';
import { pageOf } from './decisions.tsx';

const ACTIONS: Readonly<Record<BulkProposal['action'], { verb: string; effect: string }>> = {
	retry: { verb: 'Retry', effect: 'Each runs again, and its attempts are reset.' },
	discard: { verb: 'Discard', effect: 'They will never run again.' },
	compensate: { verb: 'Compensate', effect: 'Each stops, and compensates its completed steps.' },
	terminate: {
		verb: 'Terminate',
		effect: 'Each ends without compensation: its completed steps stay in effect.',
	},
};

/** The states of the actions that have begun. */
const TONES: Readonly<Partial<Record<BulkAction['state'], Tone>>> = {
	running: 'plain',
	done: 'good',
	stopped: 'warn',
	failed: 'bad',
};

/** Lives outside of its card, so that a refreshed list cannot change the question. */
const proposed = signal<BulkProposal | undefined>(undefined);

const filterOf = (proposal: BulkProposal): string =>
	filterText(proposal, (time) => time.toLocaleString());

/** A button that changes all items that match a filter. It first says how many they are. */
export function BulkButton({ label, ...proposal }: BulkProposal & { readonly label?: string }) {
	const propose = (): void => {
		proposed.value = proposal;
	};
	return (
		<button type="button" disabled={cannotChange.value} onClick={propose}>
			{label ?? `${ACTIONS[proposal.action].verb} all`}…
		</button>
	);
}

/** The progress of the latest bulk actions, and the question before a new one. */
export function BulkActions() {
	const rows = useQuery('bulk', {}, { everyMs: 1_000 }).value?.rows ?? [];
	const begun = rows.filter(({ state, total }) => state in TONES && total > 0);
	const ended = begun.flatMap(({ id, state }) => (state === 'running' ? [] : id)).join();
	// A list does not refresh under the pointer, which is where the dialog has left it.
	useEffect(() => {
		if (ended !== '') changesMade.value++;
	}, [ended]);
	return (
		<>
			{proposed.value && <BulkQuestion proposal={proposed.value} />}
			{begun.length > 0 && (
				<Card title="Bulk actions" note="They continue when you leave this page">
					<Table
						rows={begun}
						keyOf={({ id }) => id}
						columns={[
							['Action', (row) => `${ACTIONS[row.action].verb} ${itemsText(row, row.total)}`],
							['Filter', (row) => <span class="wrapped">{filterOf(row)}</span>],
							['State', stateOf],
							['Progress', progressOf],
							['Actions', stopButton],
						]}
					/>
				</Card>
			)}
		</>
	);
}

function stateOf({ state, failedAgain, stillFailed }: BulkAction) {
	if (state === 'running' && lostSinceMs.value !== undefined)
		return <Badge tone="warn">unknown</Badge>;
	const isSpoiled = state === 'done' && failedAgain + stillFailed > 0;
	return <Badge tone={isSpoiled ? 'warn' : (TONES[state] ?? 'plain')}>{state}</Badge>;
}

function progressOf(action: BulkAction) {
	const { total, changed, skipped, stillFailed, failedAgain, examples, problem } = action;
	return (
		<>
			{count(changed)} changed
			{skipped > 0 && `, ${count(skipped)} no longer matched`}
			{stillFailed > 0 && `, ${count(stillFailed)} still failed`}
			<Meter share={(changed + skipped + stillFailed) / total} />
			{failedAgain > 0 && (
				<div class="ink bad">
					{count(failedAgain)} failed again{failedAgain > examples.length && ', among them'}:
					{examples.map((one) => (
						<div key={pageOf(one)}>
							<a href={pageOf(one)}>
								<code>{one.id}</code>
							</a>
						</div>
					))}
				</div>
			)}
			{problem && <ErrorText text={problem} />}
		</>
	);
}

function stopButton({ id, state }: BulkAction) {
	return (
		state === 'running' && (
			<Action
				label="Stop"
				question="Stop this bulk action?"
				effect="Its changes so far stay. The other items are left as they are."
				command="stopBulk"
				input={{ id }}
			/>
		)
	);
}

/** Has the console count the items. `action` is absent until it has. */
function useCount(proposal: BulkProposal): { action?: BulkAction; error?: string } {
	const [{ id, error }, setState] = useState<{ id?: string; error?: string }>({});
	useEffect(() => {
		send('prepareBulk', proposal, newKey()).then(setState, ({ message }: Error) =>
			setState({ error: message }),
		);
	}, [proposal]);
	const { value } = useQuery('bulk', {}, { everyMs: 300, isAlwaysLive: true });
	const action = value?.rows.find((row) => row.id === id && row.state !== 'counting');
	if (action?.state === 'failed') return { error: action.problem };
	return { ...(action && { action }), ...(error && { error }) };
}

function BulkQuestion({ proposal }: { readonly proposal: BulkProposal }) {
	const { verb, effect } = ACTIONS[proposal.action];
	const { action, error } = useCount(proposal);
	const [perSecond, setPerSecond] = useState(100);
	const [all, setAll] = useState(false);
	const isUnfiltered = Object.keys(proposal.filter).length === 0;
	const isPaced = Number.isInteger(perSecond) && perSecond >= 1;
	const total = action?.total ?? 0;
	const start = (key: string) =>
		send('startBulk', { id: action?.id, perSecond, all, confirm: true }, key);
	return (
		<Dialog
			question={`${verb} ${itemsText(proposal, action?.total)}?`}
			label={verb}
			isHarmful={proposal.action !== 'retry'}
			onConfirm={total > 0 && isPaced && (all || !isUnfiltered) ? start : undefined}
			onClose={() => {
				proposed.value = undefined;
			}}
		>
			<p>Filter: {filterOf(proposal)}.</p>
			{error && <Notice tone="bad">{error}</Notice>}
			{!action && !error && <p aria-busy="true">Counting…</p>}
			{action?.problem && <Notice tone="warn">{action.problem}</Notice>}
			{action && <p>{total > 0 ? effect : 'None that match allow this action.'}</p>}
			<label class="field">
				Per second
				{total > 0 && isPaced && ` (takes about ${duration((1_000 * total) / perSecond)})`}
				<input
					type="number"
					min={1}
					defaultValue={100}
					onInput={({ currentTarget }) => setPerSecond(currentTarget.valueAsNumber)}
				/>
			</label>
			{isUnfiltered && (
				<label class="actions">
					<input type="checkbox" onChange={({ currentTarget }) => setAll(currentTarget.checked)} />I
					mean all of them, without a filter
				</label>
			)}
		</Dialog>
	);
}
