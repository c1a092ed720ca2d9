import { AsyncLocalStorage } from 'node:async_hooks';
import type { Patches } from './patch.ts';

const loading = new AsyncLocalStorage<{ isOver: boolean }>();

/**
 * Makes `process.exit` throw in the modules that `load` imports. They often call it if a variable is missing, which would
 * end the test runner, perhaps with success.
 */
export async function withoutExit<T>(load: () => Promise<T>): Promise<T> {
	const state = { isOver: false };
	try {
		return await loading.run(state, load);
	} finally {
		state.isOver = true;
	}
}

export function patchExit(patches: Patches): void {
	patches.method(process, 'exit', (original) => (...args: unknown[]) => {
		if (loading.getStore()?.isOver === false)
			throw new Error(`It called process.exit(${args.join()})`);
		return Reflect.apply(original, process, args);
	});
}
