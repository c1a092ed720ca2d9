import { type Signal, signal } from '@preact/signals';
import type { PreparedRequest } from '../request/request.ts';
import { type Progress, send } from '../request/sending.ts';
import { loaded } from './loaded-api.ts';
import { token, tokenState } from './token.ts';

/** Sends the requests of one form, one at a time. */
export class Sender {
	readonly progress: Signal<Progress> = signal({ state: 'none' });
	#current: AbortController | undefined;

	/** Sends the request, unless the previous one still waits for its response. Ends an open stream. */
	async send(request: PreparedRequest, withToken: boolean): Promise<void> {
		// An abort would not keep a command from running.
		if (this.progress.value.state === 'sending') return;
		this.#current?.abort();
		const current = new AbortController();
		this.#current = current;
		const sentToken = withToken ? token.value : '';
		await send(request, {
			token: sentToken,
			tokenSource: loaded.value.state === 'ready' ? loaded.value.api.tokenSource : undefined,
			signal: current.signal,
			report: (progress) => {
				if (this.#current === current) this.progress.value = progress;
				if (sentToken === token.value && tokenState.value === 'set' && rejectsToken(progress)) {
					tokenState.value = 'rejected';
				}
			},
		});
	}

	stop(): void {
		this.#current?.abort();
	}
}

/** Another 401 may be a declared error of the operation (RFC 6750, section 3.1). */
function rejectsToken(progress: Progress): boolean {
	return (
		progress.state === 'responded' &&
		progress.response.headers.some(
			([name, value]) => name === 'www-authenticate' && value.includes('invalid_token'),
		)
	);
}
