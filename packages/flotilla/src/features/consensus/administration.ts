import { sleep } from '../../call/sleep.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { Host } from '../../host/host.ts';
import { parseBody } from '../../transport/frame.ts';
import { checkTrust, type Trust } from '../../transport/trust.ts';
import type { Replacement, Report } from './admission.ts';
import { nameOf } from './identity.ts';
import { MemberLinks } from './member-links.ts';
import { parseAddress } from './member-list.ts';

/** An operator's access to a group. */
export interface GroupAccess extends Trust {
	readonly host: Host;
	/** The `host:port` of at least one member, by name. That member knows the others. */
	readonly members: Readonly<Record<string, string>>;
}

/** A member, as an operator sees it. */
export interface MemberState {
	readonly name: string;
	readonly address: string;
	/** `waiting`: it has no log yet. `removed`: it runs, but the leader does not count it. */
	readonly role: 'leader' | 'follower' | 'learner' | 'waiting' | 'removed' | 'unreachable';
	readonly term?: number | undefined;
	readonly appliedIndex?: number | undefined;
	/** Decided entries that it has not applied, or, if it is unreachable, has not acknowledged. */
	readonly lagEntries?: number | undefined;
	/** The reason for `unreachable`. */
	readonly error?: string | undefined;
}

/** The change of one member for another. */
export interface MemberReplacement {
	readonly member: string;
	/** The name of the successor, which has an empty directory. It may be the old name. */
	readonly by: string;
	readonly timeoutMs: number;
	/** Called with each new reason to wait, such as `d to catch up`. */
	readonly waits?: (reason: string) => void;
}

interface Result extends Pick<MemberState, 'name' | 'address' | 'error'> {
	readonly report?: Report;
}

const askEveryMs = 100;

/** Asks every member for its state. @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
export function inspectMembers(access: GroupAccess): Promise<readonly MemberState[]> {
	return withLinks(access, async (links) => {
		const results = await survey(links, access);
		return results.map((response) => stateOf(response, writerOf(results)?.report));
	});
}

/**
 * Removes a member, adds its successor, and resolves when that one votes. A repeated call resumes the replacement.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_UNAVAILABLE`, `FLOTILLA_DEADLINE_EXCEEDED`
 */
export function replaceMember(access: GroupAccess, wanted: MemberReplacement): Promise<void> {
	const { clock } = access.host;
	const untilMs = clock.monotonicMs() + wanted.timeoutMs;
	const known = { members: { ...access.members } };
	let hasBegun = false;
	let reported = '';
	// A successor with the old name must not pass for the old member when it misses a question.
	const successorIds = new Set<string>();
	return withLinks(access, async (links) => {
		for (;;) {
			const results = await survey(links, known);
			for (const { name, address } of results) known.members[name] = address;
			const writer = writerOf(results);
			const successor = results.find(({ name }) => name === wanted.by)?.report;
			if (successor !== undefined) successorIds.add(successor.id);
			const { waitsFor, change } = nextStep(results, { ...wanted, successorIds });
			if (waitsFor === undefined) return;
			if (waitsFor !== reported) wanted.waits?.(waitsFor);
			reported = waitsFor;
			if (writer !== undefined && change !== undefined) {
				await links.request(writer.address, 'replace', JSON.stringify(change)).catch((error) => {
					if (!hasBegun && isFlotillaError(error, 'FLOTILLA_UNAVAILABLE')) throw error;
				});
				hasBegun = true;
			}
			if (clock.monotonicMs() >= untilMs) {
				const message = `The replacement of ${wanted.member} still waits for ${waitsFor}.`;
				const effect = hasBegun ? 'unknown' : 'none';
				throw new FlotillaError('FLOTILLA_DEADLINE_EXCEEDED', message, { effect });
			}
			await sleep(clock, askEveryMs, undefined);
		}
	});
}

function nextStep(
	results: readonly Result[],
	{ member, by, successorIds }: MemberReplacement & { readonly successorIds: ReadonlySet<string> },
): { readonly waitsFor?: string; readonly change?: Replacement } {
	const reject = (reason: string): never => {
		throw new FlotillaError('FLOTILLA_CONFIGURATION', `${member} was not replaced: ${reason}.`);
	};
	const writer = writerOf(results)?.report;
	if (writer === undefined) return { waitsFor: 'a leader' };
	const successor = results.find(({ name }) => name === by) ?? reject(`${by} has no address`);
	const add = successor.report?.id;
	const remove = writer.ids.find((id) => nameOf(id) === member && !successorIds.has(id));
	const names = writer.ids.map(nameOf);
	if (remove !== undefined && by !== member && names.includes(by)) reject(`${by} is a member`);
	if (add !== undefined && writer.ids.includes(add)) {
		return isVoter(by, writer) ? {} : { waitsFor: `${by} to catch up` };
	}
	if (remove === undefined && !names.includes(by) && names.length === writer.founders.length) {
		reject(`the members are ${names.join(', ')}`);
	}
	if (add !== undefined) {
		// It may have joined after the leader's response.
		if (successor.report?.status) return { waitsFor: `${by} to start with an empty directory` };
		return { waitsFor: `the group to add ${by}`, change: { remove, add } };
	}
	// Under the old name, the successor does not start until the removal.
	const waitsFor = `${by} to start at ${successor.address}`;
	return by === member ? { waitsFor, change: { remove } } : { waitsFor };
}

async function withLinks<T>(access: GroupAccess, use: (links: MemberLinks) => Promise<T>) {
	for (const address of Object.values(access.members)) checkTrust(parseAddress(address), access);
	const links = new MemberLinks({ ...access, member: 'operator' });
	return use(links).finally(() => links.close());
}

async function survey(links: MemberLinks, { members }: Pick<GroupAccess, 'members'>) {
	const ask = async ([name, address]: readonly [string, string]): Promise<Result> => {
		try {
			const report = parseBody(await links.request(address, 'report', '')) as Report;
			if (nameOf(report.id) === name) return { name, address, report };
			return { name, address, error: `${nameOf(report.id)} responds at this address.` };
		} catch (error) {
			return { name, address, error: (error as Error).message };
		}
	};
	const results = await Promise.all(Object.entries(members).map(ask));
	const writer = writerOf(results);
	const named = (writer ? [writer] : results).flatMap(
		({ report }) => report?.status?.members ?? [],
	);
	const others = new Map(named.map(({ name, address }) => [name, address]));
	for (const { name } of results) others.delete(name);
	results.push(...(await Promise.all([...others].map(ask))));
	return results.sort((one, other) => (one.name < other.name ? -1 : 1));
}

function writerOf(results: readonly Result[]): Result | undefined {
	const termOf = ({ report }: Result): number => report?.status?.term ?? 0;
	const writers = results.filter(({ report }) => report?.status?.isWriter);
	return writers.sort((one, other) => termOf(other) - termOf(one))[0];
}

function isVoter(member: string, { status }: Report): boolean {
	return status?.members.find(({ name }) => name === member)?.isVoter === true;
}

function stateOf(
	{ name, address, error, report }: Result,
	writer: Report | undefined,
): MemberState {
	const { term, appliedIndex } = report?.status ?? {};
	const leading = writer?.status;
	const index = appliedIndex ?? leading?.members.find((one) => one.name === name)?.index;
	const lagEntries =
		leading && index !== undefined ? Math.max(0, leading.decidedIndex - index) : undefined;
	return { name, address, role: roleOf(report, writer), term, appliedIndex, lagEntries, error };
}

function roleOf(report: Report | undefined, writer: Report | undefined): MemberState['role'] {
	if (report === undefined) return 'unreachable';
	if (report.status === undefined) return 'waiting';
	if (report === writer) return 'leader';
	if (writer?.ids.includes(report.id) === false) return 'removed';
	return isVoter(nameOf(report.id), writer ?? report) ? 'follower' : 'learner';
}
