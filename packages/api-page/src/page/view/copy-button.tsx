import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';

const FEEDBACK_MS = 2_000;

/**
 * Copies a string. The clipboard exists only on secure addresses; elsewhere it uses the older
 * command.
 */
async function copy(text: string): Promise<boolean> {
	try {
		await navigator.clipboard.writeText(text);
		return true;
	} catch {
		const area = document.createElement('textarea');
		area.value = text;
		document.body.append(area);
		area.select();
		const done = document.execCommand('copy');
		area.remove();
		return done;
	}
}

export function CopyButton({
	text,
	what,
}: {
	readonly text: string;
	/** Describes the copied text for screen readers. */
	readonly what: string;
}): JSX.Element {
	const state = useSignal('Copy');
	const press = async (event: MouseEvent): Promise<void> => {
		const button = event.currentTarget as HTMLButtonElement;
		state.value = (await copy(text)) ? 'Copied' : 'Not allowed';
		button.focus();
		setTimeout(() => {
			state.value = 'Copy';
		}, FEEDBACK_MS);
	};
	return (
		<button type="button" class="small quiet" onClick={(event) => void press(event)}>
			<span aria-live="polite">{state}</span>
			<span class="unseen"> {what}</span>
		</button>
	);
}
