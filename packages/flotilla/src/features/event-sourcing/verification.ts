import { sql } from '../../database/statements/sql.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import { eventLimits } from '../events/limits.ts';
import type { LogAccess } from '../events/runner/log-writer.ts';
import { type ChainHead, eventHash, extended, toChainHead } from './hash-chain.ts';
import { aggregateLimits } from './limits.ts';
import type { Repository } from './repository.ts';
import { type LinkedEvent, readAllStreams, toHead } from './streams.ts';

/** How far a verification has come. It walks the log, then the heads and snapshots of the streams, a page in each step. */
export interface Verification {
	readonly events: number;
	readonly chain: ChainHead;
	/** The position of the last compared seal. */
	readonly sealed: number;
	/** A head of the chain from outside of the database, until the walk has met it. */
	readonly anchor?: ChainHead | undefined;
	/** The last checked stream; absent while it walks the log. */
	readonly stream?: string;
	/** Whether the walk has found damage. A replay then says nothing about a snapshot. */
	readonly isLogDamaged?: boolean;
	readonly isDone?: boolean;
	/** The damage that the last step has found, in sentences. */
	readonly findings: readonly string[];
}

const start: Verification = { events: 0, chain: toChainHead(), sealed: 0, findings: [] };

/** Takes the next step. Changes nothing. */
export function verifyNext(
	access: LogAccess,
	repositories: readonly Repository[],
	given: Partial<Verification>,
): Promise<Verification> {
	const from = { ...start, ...given };
	return from.stream === undefined
		? verifyEvents(access, from)
		: verifyStreams(access, repositories, from);
}

async function verifyEvents(
	{ session, crypto }: LogAccess,
	from: Verification,
): Promise<Verification> {
	let { chain, sealed, anchor } = from;
	const page = await readAllStreams(session, chain.position);
	const isLast = page.length < aggregateLimits.readBatchSize;
	const { rows } = await session.query(sql`
		select position, hash from flotilla_seals
		where position > ${sealed} order by position limit ${eventLimits.readBatchSize}`);
	const seals = rows.map(toChainHead);
	const findings: string[] = [];
	const passSeals = (until: number): void => {
		for (let seal = seals[0]; seal !== undefined && seal.position <= until; seal = seals[0]) {
			if (seal.hash !== chain.hash)
				findings.push(
					`Events at positions ${sealed + 1} to ${seal.position} differ from their seal.`,
				);
			// Continues from the seal, so that one damage does not break all later seals.
			[chain, sealed] = [{ position: chain.position, hash: seal.hash }, seal.position];
			seals.shift();
		}
	};
	for (const linked of page) {
		const { position } = linked.event;
		passSeals(position - 1);
		findings.push(...damageOf(crypto, linked));
		chain = extended(crypto, chain, linked.event);
		if (anchor?.position === position && anchor.hash === chain.hash) anchor = undefined;
	}
	if (isLast) passSeals(Number.POSITIVE_INFINITY);
	if (isLast && anchor !== undefined)
		findings.push(`The log up to position ${anchor.position} differs from the given head.`);
	return {
		events: from.events + page.length,
		chain,
		sealed,
		anchor,
		findings,
		isLogDamaged: from.isLogDamaged || findings.length > 0,
		...(isLast && { stream: '' }),
	};
}

function damageOf(
	crypto: Cryptography,
	{ event, previous, hasHead }: LinkedEvent,
): readonly string[] {
	const { stream, version, position } = event;
	if (previous === undefined) return [`Version ${version - 1} of ${stream} is missing.`];
	if (eventHash(crypto, previous, event) !== event.hash) {
		return [`Version ${version} of ${stream}, at position ${position}, does not match its hash.`];
	}
	return version === 1 && !hasHead ? [`${stream} has lost its head.`] : [];
}

/** No later event covers the last one of a stream, so its head does. Heads and snapshots decide about states too. */
async function verifyStreams(
	access: LogAccess,
	repositories: readonly Repository[],
	from: Verification,
): Promise<Verification> {
	const { rows } = await access.session.query(sql`
		select stream, version, hash, at_ms,
			(select hash || ' ' || version || ' ' || emitted_at_ms from flotilla_log
				where stream = head.stream order by version desc limit 1) as found,
			(select 1 from flotilla_snapshots where stream = head.stream) as saved
		from flotilla_streams as head where stream > ${from.stream} order by stream limit ${eventLimits.readBatchSize}`);
	const findings: string[] = [];
	let [stream, replayed] = ['', 0];
	for (const row of rows) {
		if (replayed >= aggregateLimits.verificationBatchSize) return { ...from, findings, stream };
		stream = String(row.stream);
		const head = toHead(stream, row);
		if (`${head.hash} ${head.version} ${head.emittedAtMs}` !== (row.found ?? ' 0 0')) {
			findings.push(`${stream} does not end with the event that was its version ${head.version}.`);
		}
		if (row.saved === null || from.isLogDamaged) continue;
		replayed += head.version;
		const repository = repositories.find(({ model }) => stream.startsWith(`${model.name}/`));
		if (await repository?.hasWrongSnapshot(access, head)) {
			findings.push(
				`The snapshot of ${stream} differs from its events. Set or raise \`revision\` to discard it.`,
			);
		}
	}
	return { ...from, findings, stream, isDone: rows.length < eventLimits.readBatchSize };
}
