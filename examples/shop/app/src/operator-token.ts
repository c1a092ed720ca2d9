import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { FlotillaError } from 'flotilla';
import { type Fleet, readWhole, writeWhole } from 'flotilla/run';

const name = 'operator-token';

export interface OperatorToken {
	readonly token: string;
	/** The file with the token. Only its owner can read it. */
	readonly path: string;
	/** Whether this start created it. */
	readonly fresh: boolean;
}

/**
 * Returns the credential of the operator, and generates it on the first start, so there is no
 * default that an operator could forget to change. To replace it, stop the shop and delete the
 * file.
 *
 * @param directory The data directory of the fleet, which this process has locked.
 */
export async function operatorToken(fleet: Fleet, directory: string): Promise<OperatorToken> {
	const { disk } = fleet.host;
	const path = join(directory, name);
	const kept = (await readWhole(disk, directory, name))?.trim();
	if (kept === undefined) {
		const token = randomBytes(32).toString('base64url');
		await writeWhole(disk, directory, name, `${token}\n`, 0o600);
		return { token, path, fresh: true };
	}
	check(kept, path);
	return { token: kept, path, fresh: false };
}

/** Rejects a wrong file before the services start their work. They report a directory that cannot be read. */
export async function checkOperatorToken(directory: string): Promise<void> {
	const path = join(directory, name);
	const kept = await readFile(path, 'utf8').catch(() => undefined);
	if (kept !== undefined) check(kept.trim(), path);
}

function check(token: string, path: string): void {
	if (/^[A-Za-z0-9_-]{43}$/.test(token)) return;
	const message = `${path} does not hold an operator's token; without the file a new one is made.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}
