import type { JSX } from 'preact';
import type { Sender } from '../state/sender.ts';

/** A fast response arrives between the two clicks of a double click. */
function ignoreRepeatedClick(event: MouseEvent): void {
	if (event.detail > 1) event.preventDefault();
}

/** Submits the form around it; stops the request while it is in progress. */
export function SendButtons({ sender }: { readonly sender: Sender }): JSX.Element {
	const { state } = sender.progress.value;
	return (
		<div class="buttons">
			<button type="submit" class="primary" onClick={ignoreRepeatedClick}>
				Send
			</button>
			{(state === 'sending' || state === 'streaming') && (
				<button type="button" onClick={() => sender.stop()}>
					Stop
				</button>
			)}
		</div>
	);
}
