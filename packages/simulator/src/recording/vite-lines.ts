import { SourceMap, type SourceMapPayload } from 'node:module';

/** The part of Vitest's state that has the modules which Vite has transformed. */
interface VitestWorker {
	readonly evaluatedModules?: {
		getModuleSourceMapById?(path: string): { readonly map: SourceMapPayload } | null;
	};
}

/**
 * Returns the line in the source for a position in a stack, both from 1. Vitest evaluates a test file itself, and maps
 * only the stacks that it prints. Any other position stays as it is.
 */
export function sourceLineOf(file: string, line: number, column: number): number {
	const worker: VitestWorker | undefined = Reflect.get(globalThis, '__vitest_worker__');
	const payload = worker?.evaluatedModules?.getModuleSourceMapById?.(file)?.map;
	if (payload === undefined) return line;
	const entry = new SourceMap(payload).findEntry(line - 1, column - 1);
	return 'originalLine' in entry ? entry.originalLine + 1 : line;
}
