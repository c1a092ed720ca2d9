import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import { Member, type MemberParts } from '../replication/member.ts';
import type { Replicated } from '../replication/replicated.ts';
import type { DataFolder } from './data-folder.ts';

/**
 * Makes the process a member, if its databases are replicated. Refuses a data folder of the other kind, because the
 * app would start without its data.
 *
 * @throws {FlotillaError} `FLOTILLA_DATA_FOREIGN`, or an error of `Member.listen`.
 */
export async function openMember(
	options: Replicated | undefined,
	{ path, databases }: DataFolder,
	parts: Omit<MemberParts, 'folder'>,
): Promise<Member | undefined> {
	const folder = `${path}/replicated`;
	if (options === undefined) {
		await refuseMemberFolder(parts.host, path);
		return undefined;
	}
	if (databases.length > 0) {
		const message = `The data folder ${path} has databases that are not replicated. A member begins with an empty folder.`;
		throw new FlotillaError('FLOTILLA_DATA_FOREIGN', message);
	}
	return Member.listen(options, { ...parts, folder });
}

/** @throws {FlotillaError} `FLOTILLA_DATA_FOREIGN` */
export async function refuseMemberFolder({ disk }: Host, path: string): Promise<void> {
	if ((await disk.list(`${path}/replicated`)) === undefined) return;
	const message = `The data folder ${path} belongs to a member of a group. Run it with 'member' and 'members'.`;
	throw new FlotillaError('FLOTILLA_DATA_FOREIGN', message);
}
