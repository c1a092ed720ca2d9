import { FlotillaError } from '../../errors/flotilla-error.ts';
import { readWhole, writeWhole } from '../../host/whole-file.ts';
import { decodeChecked, encodeChecked } from './checked-json.ts';
import type { Place } from './disk-log.ts';
import type { Seed } from './seed.ts';

const fileName = 'member.json';

/** The owner of a directory. */
export interface Identity {
	readonly group: string;
	readonly protocol: string;
	/**
	 * `name~random@host:port`. The cores know a member only by this id, which is drawn for each log. So
	 * a process without that log cannot vote in its place.
	 */
	readonly id: string;
	/** The ids of the first members; empty until this member has entered the group. */
	readonly founders: readonly string[];
	/** The former id of a member with a damaged or outdated log, until the group has replaced it. */
	readonly replaces?: string | undefined;
	/** The first state of the group, if this member was to found it from a backup. */
	readonly seed?: Seed | undefined;
}

export function nameOf(id: string): string {
	return id.split('~', 1)[0] as string;
}

export function firstAddressOf(id: string): string {
	return id.slice(id.indexOf('@') + 1);
}

export async function writeIdentity({ host, directory }: Place, identity: Identity): Promise<void> {
	const text = encodeChecked({ host, directory }, identity);
	await writeWhole(host.disk, directory, fileName, text, 0o600);
}

/**
 * Returns `undefined` for a new directory.
 *
 * @throws {FlotillaError} `FLOTILLA_DATA_NEWER`, `FLOTILLA_DATA_MISMATCH`
 */
export async function readIdentity(
	{ host, directory }: Place,
	expected?: Pick<Identity, 'id' | 'group' | 'protocol'>,
): Promise<Identity | undefined> {
	const text = await readWhole(host.disk, directory, fileName);
	const mismatch = (reason: string) =>
		new FlotillaError('FLOTILLA_DATA_MISMATCH', `The directory ${directory} ${reason}.`);
	if (text === undefined) {
		const hasLog = (await host.disk.list(directory))?.some((name) => /^log-\d/.test(name));
		if (hasLog) throw mismatch(`has a log, but no ${fileName} that names its member`);
		return undefined;
	}
	const identity = decodeChecked<Identity>({ host, directory }, text);
	if (identity === undefined) throw mismatch(`has a damaged ${fileName}`);
	const [owner, self] = [identity, expected ?? identity].map(
		({ id, protocol, group }) => `the member ${nameOf(id)} of the ${protocol} group ${group}`,
	);
	if (owner !== self) throw mismatch(`belongs to ${owner}, not to ${self}`);
	// The last process may have ended between a rename and its sync.
	await host.disk.syncDirectory(directory);
	return identity;
}
