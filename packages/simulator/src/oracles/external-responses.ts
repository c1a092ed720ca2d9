import { type Recording, textOf } from '../recording/recording.ts';
import type { Action, HandlerRun } from '../recording/records.ts';
import type { ReferenceRequest } from './counterexample.ts';

interface Stored {
	readonly init: ResponseInit;
	readonly url: string;
	readonly body: ArrayBuffer;
}

/** The state of a double cannot be restored. So its first response is recorded, and the same request gets it in every schedule. */
export class ExternalResponses {
	/** Whether the process has crashed, but is still running its last event. */
	isCutOff = false;
	/** The requests that have not left it for that reason. */
	readonly unsent: WeakSet<Action> = new WeakSet();
	/** Called when a server has got a request. */
	onSent: ((action: Action) => void) | undefined;

	readonly #recording: Recording;
	readonly #stored = new Map<string, Stored>();
	/** For each handler of the current execution: its keys, which are the same for all attempts of one piece of work. */
	#keys = new Map<string, string[]>();

	constructor(recording: Recording) {
		this.#recording = recording;
	}

	/** Call it before each execution. */
	begin(): void {
		this.#keys = new Map();
	}

	async respond(
		send: () => Promise<Response>,
		causeOf: (run: HandlerRun) => ReferenceRequest | undefined,
	): Promise<Response> {
		const { run } = this.#recording.scope;
		const action = run?.actions.at(-1);
		if (action !== undefined && this.isCutOff) this.unsent.add(action);
		else if (action !== undefined) this.onSent?.(action);
		if (this.isCutOff) return await Promise.withResolvers<Response>().promise;
		if (run === undefined) return await send();
		const handler = `${textOf(causeOf(run))} ${run.name}`;
		const keys = this.#keys.getOrInsert(handler, []);
		if (!keys.includes(run.key)) keys.push(run.key);
		const place = `${handler} ${keys.indexOf(run.key)} ${run.actions.length}`;
		const stored = this.#stored.get(place) ?? (await storedOf(await send()));
		// A retry must be able to get past a failure.
		if (Number(stored.init.status) < 429) this.#stored.set(place, stored);
		const { init, url, body } = stored;
		const response = new Response(body.byteLength > 0 ? body : null, init);
		return Object.defineProperty(response, 'url', { value: url });
	}
}

async function storedOf(response: Response): Promise<Stored> {
	const { status, headers, url } = response;
	return { init: { status, headers: [...headers] }, url, body: await response.arrayBuffer() };
}
