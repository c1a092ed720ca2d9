import type { Clock } from './clock.ts';

/**
 * Awaits an `import()`. It takes more microtasks the first time, so continuing in a later turn keeps simulations
 * deterministic.
 */
export async function imported<Module>(
	clock: Pick<Clock, 'defer'>,
	module: Promise<Module>,
): Promise<Module> {
	const [loaded] = await Promise.all([
		module,
		new Promise<void>((resolve) => clock.defer(resolve)),
	]);
	return loaded;
}
