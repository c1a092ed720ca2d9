import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { readTextFile } from 'flotilla/internal';
import type { ConsoleOptions } from './options.ts';

const RETRY_MS = 5_000;

/** Returns the path of the operator's token in the directory of a collector. Only its owner can read the file. */
export function tokenFileOf(directory: string): string {
	return join(directory, 'console-token');
}

/**
 * Serves the console and its API on the port of a collector. It loads at the first visit, so it costs an app nothing
 * before. It never throws: an app runs without its console.
 *
 * @example
 * await using _ = openConsole({ collector, directory, isDevelopment: true, dataDirectories: () => [data], warn });
 */
export function openConsole(options: ConsoleOptions): AsyncDisposable {
	const closing = new AbortController();
	const started = startWhenVisited(options, closing.signal);
	return {
		async [Symbol.asyncDispose]() {
			closing.abort();
			await (await started)?.[Symbol.asyncDispose]();
		},
	};
}

async function startWhenVisited(
	options: ConsoleOptions,
	signal: AbortSignal,
): Promise<AsyncDisposable | undefined> {
	const wanted = Promise.race([options.collector.visited, once(signal, 'abort')]);
	for (let attempts = 0; !signal.aborted; attempts++) {
		try {
			const token = keptToken(tokenFileOf(options.directory));
			await wanted;
			if (signal.aborted) break;
			const { serveConsole } = await import('./server.ts');
			return await serveConsole(options, token);
		} catch (error) {
			if (attempts === 0)
				options.warn(`The console cannot start, and keeps trying: ${(error as Error).message}`);
			await setTimeout(RETRY_MS, undefined, { signal }).catch(() => {});
		}
	}
	return undefined;
}

function keptToken(file: string): string {
	const kept = existsSync(file) ? readTextFile(file).trim() : '';
	if (kept !== '') return kept;
	const token = randomBytes(32).toString('base64url');
	writeFileSync(file, `${token}\n`, { mode: 0o600 });
	return token;
}
