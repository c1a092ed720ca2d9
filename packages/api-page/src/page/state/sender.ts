import { type Signal, signal } from '@preact/signals';
import type { PreparedRequest } from '../request/request.ts';
import { type Progress, send } from '../request/sending.ts';
import { loaded } from './loaded-api.ts';
import { token } from './token.ts';

/** Sends the requests of one form, one at a time. */
export class Sender {
	readonly progress: Signal<Progress> = signal({ state: 'none' });
	#current: AbortController | undefined;

	/** Sends the request, and aborts the previous one if it is in progress. */
	async send(request: PreparedRequest, withToken: boolean): Promise<void> {
		this.#current?.abort();
		const current = new AbortController();
		this.#current = current;
		await send(request, {
			token: withToken ? token.value : '',
			tokenSource: loaded.value.state === 'ready' ? loaded.value.api.tokenSource : undefined,
			signal: current.signal,
			report: (progress) => {
				if (this.#current === current) this.progress.value = progress;
			},
		});
	}

	stop(): void {
		this.#current?.abort();
	}
}
