import { syncBuiltinESMExports } from 'node:module';
import { pathToFileURL } from 'node:url';
import { getCallSites } from 'node:util';

/** A library that reads the environment for the app, such as a schema, has fewer frames. */
const FRAMES = 30;

/**
 * Finds out whether a failure may come from something that production has and this machine lacks: a variable that the
 * app has read, a file or a server. It observes `process.env` until it is disposed of.
 */
export class MissingInputs implements Disposable {
	readonly #environment = process.env;
	#lacksVariable = false;

	/** @param isOfApp Whether the URL of a module is one of the app. */
	constructor(isOfApp: (url: string) => boolean) {
		const note = (): void => {
			this.#lacksVariable ||= getCallSites(FRAMES, { sourceMap: false }).some(({ scriptName }) =>
				isOfApp(scriptName.startsWith('/') ? pathToFileURL(scriptName).href : scriptName),
			);
		};
		const noteUnset = (target: NodeJS.ProcessEnv, name: string | symbol): NodeJS.ProcessEnv => {
			if (typeof name === 'string' && target[name] === undefined) note();
			return target;
		};
		process.env = new Proxy(this.#environment, {
			get: (target, name) => Reflect.get(noteUnset(target, name), name),
			has: (target, name) => Reflect.has(noteUnset(target, name), name),
			set: (target, name, value) => Reflect.set(target, name, value),
			ownKeys: (target) => {
				note();
				return Reflect.ownKeys(target);
			},
		});
		syncBuiltinESMExports();
	}

	get lacksVariable(): boolean {
		return this.#lacksVariable;
	}

	mayExplain(error: unknown): boolean {
		return this.#lacksVariable || isOfSystem(error);
	}

	[Symbol.dispose](): void {
		process.env = this.#environment;
		syncBuiltinESMExports();
	}
}

function isOfSystem(error: unknown): boolean {
	return error instanceof Error && ('syscall' in error || isOfSystem(error.cause));
}
