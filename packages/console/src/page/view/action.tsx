import { signal } from '@preact/signals';
import type { InputOf } from 'flotilla/client';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Commands, cannotChange, newKey, send } from '../state/api.ts';
import { Notice } from './elements.tsx';

interface Proposal {
	readonly label: string;
	readonly question: string;
	readonly effect: string;
	readonly isHarmful?: boolean;
	readonly command: keyof Commands;
	readonly input: object;
}

/** Lives outside of its row, so that a refreshed list cannot change the question. */
const proposed = signal<Proposal | undefined>(undefined);

/** A button that changes something. It always asks first. */
export function Action<Name extends keyof Commands>(
	proposal: Proposal & {
		readonly command: Name;
		readonly input: Omit<InputOf<Commands[Name]['input']>, 'confirm'>;
	},
) {
	const propose = (): void => {
		proposed.value = proposal;
	};
	return (
		<button type="button" disabled={cannotChange.value} onClick={propose}>
			{proposal.label}
		</button>
	);
}

export function Confirmation() {
	return proposed.value ? <Question {...proposed.value} /> : null;
}

function Question({ effect, command, input, ...texts }: Proposal) {
	return (
		<Dialog
			{...texts}
			onConfirm={(key) => send(command, { ...input, confirm: true }, key)}
			onClose={() => {
				proposed.value = undefined;
			}}
		>
			<p>{effect}</p>
		</Dialog>
	);
}

interface DialogProps extends Pick<Proposal, 'label' | 'question' | 'isHarmful'> {
	/** Makes the change. Without it, the user cannot confirm yet. */
	readonly onConfirm: ((idempotencyKey: string) => Promise<unknown>) | undefined;
	readonly onClose: () => void;
	readonly children: ComponentChildren;
}

/** Asks before a change, and shows its error. */
export function Dialog({ label, question, isHarmful, onConfirm, onClose, children }: DialogProps) {
	const dialog = useRef<HTMLDialogElement>(null);
	// One key for all attempts.
	const [key] = useState(newKey);
	const [state, setState] = useState<{ readonly isBusy?: true; readonly error?: string }>({});
	useLayoutEffect(() => dialog.current?.showModal(), []);
	const close = (): void => dialog.current?.close();
	const confirm = (): void => {
		setState({ isBusy: true });
		onConfirm?.(key).then(close, ({ message }: Error) => setState({ error: message }));
	};
	return (
		<dialog ref={dialog} aria-label={question} onClose={onClose}>
			<h2>{question}</h2>
			{children}
			<p class="quiet">The audit log records this change.</p>
			{state.error && <Notice tone="bad">{state.error}</Notice>}
			<div class="actions">
				<button type="button" onClick={close}>
					Cancel
				</button>
				<button
					type="button"
					class={isHarmful ? 'primary bad' : 'primary'}
					disabled={state.isBusy || cannotChange.value || onConfirm === undefined}
					onClick={confirm}
				>
					{label}
				</button>
			</div>
		</dialog>
	);
}
