import { FlotillaError } from '../../errors/flotilla-error.ts';
import { type Identity, nameOf } from './identity.ts';
import type { ReplicaStatus } from './replica.ts';
import type { LogEnds } from './witness.ts';

/** A member's response to the `report` request. */
export interface Report extends Identity {
	/** The sorted names in its configured list. */
	readonly listed: readonly string[];
	/** The ids of the voters and learners, as far as it knows. */
	readonly ids: readonly string[];
	/** Absent while it waits to enter. */
	readonly status?: ReplicaStatus;
	/** Absent while it has no log. */
	readonly logEnds?: LogEnds;
}

/** The body of the request `replace`, with ids. Repeat it until the reports show the change. */
export interface Replacement {
	readonly remove?: string | undefined;
	readonly add?: string | undefined;
}

/**
 * Decides whether a member without a log may enter its group. The first member by name founds the group,
 * with the ids of all. A majority would not do: two empty directories would found a second group.
 *
 * @param reports The responses of the other members, by their names in the list.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_DATA_MISMATCH`
 */
export function admit(
	own: Report,
	reports: ReadonlyMap<string, Report>,
): { readonly founders: readonly string[] } | { readonly waitsFor: string } {
	const name = nameOf(own.id);
	const others = [...reports.values()];
	const isFounded = [own, ...others].some(({ founders }) => founders.length > 0);
	for (const [listedAs, other] of reports) checkAgreement(own, { listedAs, other, isFounded });
	if (own.replaces === undefined) checkSeeds(own, others);
	const witness = others.find(({ founders, ids }) => [...founders, ...ids].includes(own.id));
	if (witness !== undefined) return { founders: witness.founders };
	if (!isFounded) {
		const absent = own.listed.filter((other) => other !== name && !reports.has(other));
		if (absent.length > 0) return { waitsFor: `the first start of ${absent.join(', ')}` };
		if (name !== own.listed[0]) return { waitsFor: `${own.listed[0]} to found the group` };
		return { founders: [own, ...others].map(({ id }) => id).sort() };
	}
	const writer = others.find(({ status }) => status?.isWriter);
	if (writer === undefined || own.replaces !== undefined) {
		return { waitsFor: 'a majority of the other members' };
	}
	if (writer.ids.map(nameOf).includes(name)) {
		throw new FlotillaError(
			'FLOTILLA_DATA_MISMATCH',
			`The group ${own.group} knows the member ${name}, but its directory has no log, so it has forgotten its votes. If the directory is lost, run \`flotilla members replace ${name} --by ${name}\`.`,
		);
	}
	return { waitsFor: `\`flotilla members replace OLD --by ${name}\`` };
}

/** Founders with different first states would apply the same entries to different rows. */
function checkSeeds(own: Report, others: readonly Report[]): void {
	const reject = (reason: string): never => {
		const message = `${reason}. This member has not joined. Restore the same snapshot at all members, with the same version and options. To replace one member of a group, give it an empty directory.`;
		throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
	};
	const describe = ({ id, seed }: Report): string =>
		`${nameOf(id)} ${seed ? `was restored to the state ${seed.digest}` : 'is empty'}`;
	const { founders } = others.find((other) => other.founders.length > 0) ?? {};
	const isFounder = ({ id }: Report): boolean => founders?.includes(id) ?? true;
	if (isFounder(own)) {
		const other = others.filter(isFounder).find(({ seed }) => seed?.digest !== own.seed?.digest);
		if (other !== undefined) reject(`${describe(own)}, but ${describe(other)}`);
	} else if (own.seed !== undefined) reject(`${describe(own)}, but its group exists already`);
}

function checkAgreement(
	own: Report,
	{ listedAs, other, isFounded }: { listedAs: string; other: Report; isFounded: boolean },
): void {
	const reject = (reason: string): never => {
		throw new FlotillaError('FLOTILLA_CONFIGURATION', `The members disagree: ${reason}.`);
	};
	const name = nameOf(own.id);
	if (nameOf(other.id) !== listedAs) reject(`${nameOf(other.id)} has the address of ${listedAs}`);
	if (other.group !== own.group)
		reject(`${name} runs ${own.group}, but ${listedAs} runs ${other.group}`);
	if (other.protocol !== own.protocol) {
		reject(`${name} runs ${own.protocol}, but ${listedAs} runs ${other.protocol}`);
	}
	// The lists differ during a replacement, but never in length.
	if (
		isFounded ? own.listed.length !== other.listed.length : `${own.listed}` !== `${other.listed}`
	) {
		reject(
			`${name} lists ${own.listed.join(', ')}, but ${listedAs} lists ${other.listed.join(', ')}`,
		);
	}
}
