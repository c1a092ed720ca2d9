import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { printable } from 'flotilla/internal';

/** The part of Vitest that is used here. */
export interface Vitest {
	describe(name: string, body: () => Promise<void>): void;
	test(name: string, body: (context: VitestContext) => Promise<void>, timeoutMs: number): void;
}

interface VitestContext {
	annotate(message: string): Promise<unknown>;
}

/** Vitest would end a test after 5 s. A run that hangs is a finding of the simulator instead. */
export const NO_TIMEOUT = 0;

/** Escapes the control characters within lines. Test runners print them, and names and rows come from the app. */
export function printableLines(text: string): string {
	return text.replaceAll(/[^\n\t]+/g, printable);
}

/** Prints a warning to standard error, because the runners show remarks of a test that passes only on request. */
export function printWarning(text: string): void {
	console.error(`${printableLines(text)}\n`);
}

/** Returns Vitest if it is running the current test file. */
export function runningVitest(): Vitest | undefined {
	// Not its environment variable, which child processes inherit.
	const worker: { readonly filepath: string } | undefined = Reflect.get(
		globalThis,
		'__vitest_worker__',
	);
	if (worker === undefined) return undefined;
	// Tests are registered synchronously. `require` can load the ES module, but `require('vitest')` leads to an error.
	const require = createRequire(worker.filepath);
	const manifest = require.resolve('vitest/package.json');
	return require(join(dirname(manifest), require(manifest).exports['.'].import.default));
}
