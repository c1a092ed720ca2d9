import type { WebDoubles } from '../machine/web-doubles.ts';
import type { Recording } from '../recording/recording.ts';
import type { HandlerRun } from '../recording/records.ts';

/** Responds with an empty object for external servers that have no double. That suffices for mail and webhooks. */
export class GuessedDoubles {
	/** Whether a handler has failed after such a response. */
	hasFailed = false;
	readonly #doubles: WebDoubles;
	readonly #recording: Recording;
	readonly #origins: string[] = [];

	constructor(doubles: WebDoubles, recording: Recording) {
		this.#doubles = doubles;
		this.#recording = recording;
	}

	/** Called before each request. */
	serve({ url }: Request): void {
		const { origin } = new URL(url);
		if (origin === 'null' || this.#doubles.has(origin)) return;
		this.#origins.push(origin);
		this.#doubles.add(origin, () => Response.json({}));
	}

	/** Returns a warning instead of a crash, if the trace of the failed handler has used a guessed response. */
	explains(
		failed: HandlerRun | undefined,
	): { readonly name: string; readonly remedy: string } | undefined {
		const requests = this.#recording.runs
			.filter(({ traceId }) => traceId === failed?.traceId)
			.flatMap(({ actions }) => actions.filter(({ kind }) => kind === 'fetch'));
		const origin = this.#origins.find((one) =>
			requests.some(({ target }) => target.includes(` ${one}/`)),
		);
		if (origin === undefined) return undefined;
		this.hasFailed = true;
		return {
			name: `${origin} needs a double`,
			remedy: `It got {} from ${origin}, so its work is not tested. Before the workload, write: world.double('${origin}', (request) => Response.json({ … }))`,
		};
	}
}
