import { signal } from '@preact/signals';
import type { InputOf } from 'flotilla/client';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Commands, send } from '../state/api.ts';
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
		<button type="button" onClick={propose}>
			{proposal.label}
		</button>
	);
}

export function Confirmation() {
	return proposed.value ? <Question {...proposed.value} /> : null;
}

function Question({ label, question, effect, isHarmful, command, input }: Proposal) {
	const dialog = useRef<HTMLDialogElement>(null);
	// One key for all attempts. `randomUUID` is missing without HTTPS.
	const [key] = useState(() => crypto.getRandomValues(new Uint32Array(4)).join('-'));
	const [state, setState] = useState<{ readonly isBusy?: true; readonly error?: string }>({});
	useLayoutEffect(() => dialog.current?.showModal(), []);
	const close = (): void => dialog.current?.close();
	const forget = (): void => {
		proposed.value = undefined;
	};
	const confirm = (): void => {
		setState({ isBusy: true });
		send(command, input, key).then(close, ({ message }: Error) => setState({ error: message }));
	};
	return (
		<dialog ref={dialog} aria-label={question} onClose={forget}>
			<h2>{question}</h2>
			<p>{effect}</p>
			<p class="quiet">The audit log records this change.</p>
			{state.error && <Notice tone="bad">{state.error}</Notice>}
			<div class="actions">
				<button type="button" onClick={close}>
					Cancel
				</button>
				<button
					type="button"
					class={isHarmful ? 'primary bad' : 'primary'}
					disabled={state.isBusy}
					onClick={confirm}
				>
					{label}
				</button>
			</div>
		</dialog>
	);
}
