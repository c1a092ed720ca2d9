import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { UsageError } from '@flotilla/server/cli';

/** Writes a file, and its directory if necessary. */
export function writeText(path: string, text: string): void {
	try {
		mkdirSync(dirname(path), { recursive: true });
		writeFileSync(path, text);
	} catch (error) {
		throw new UsageError(`${path} cannot be written: ${(error as Error).message}`);
	}
}
