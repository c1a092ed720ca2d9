import { AppChild } from '@flotilla/server/cli';
import type { ChildRequest, DevMessage } from './messages.ts';

interface Listeners {
	readonly onMessage: (message: Exclude<DevMessage, { kind: 'begun' }>) => void;
	readonly onErrorOutput: (text: string) => void;
}

/** A process for one run of the app. Nothing is heard of a spare before it has begun, and so nothing of an outdated one. */
export class DevChild {
	readonly process: AppChild<DevMessage>;
	#listeners: Listeners | undefined;
	#held: (() => void)[] | undefined;

	constructor(request: ChildRequest) {
		if (request.isSpare) this.#held = [];
		const pass = (event: () => void): void => void (this.#held?.push(event) ?? event());
		this.process = new AppChild<DevMessage>({
			entry: new URL('./child', import.meta.url),
			request,
			onMessage: (message) =>
				message.kind === 'begun'
					? this.#release()
					: pass(() => this.#listeners?.onMessage(message)),
			onErrorOutput: (text) => pass(() => this.#listeners?.onErrorOutput(text)),
		});
	}

	get hasBegun(): boolean {
		return this.#held === undefined;
	}

	/** Lets it load and start the app. Call it after the previous process has ended, and for a new one at once. */
	begin(listeners: Listeners): void {
		this.#listeners = listeners;
		if (!this.hasBegun) this.process.send('begin');
	}

	#release(): void {
		const held = this.#held ?? [];
		this.#held = undefined;
		for (const event of held) event();
	}
}
