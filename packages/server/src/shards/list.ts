import { type MoveParts, readMap, readPlacement, type ShardMap } from 'flotilla/internal/shards';
import { exitCodes } from '../exit-codes.ts';
import { printRows } from '../terminal/print-rows.ts';
import { printable } from '../terminal/printable.ts';
import { table } from '../terminal/table.ts';
import { type NamedApp, openShards } from './open-shards.ts';

type Move = ShardMap['move'];

/** `flotilla shards list`. It reads only shard 1. @returns The exit code. */
export async function listShards(
	named: NamedApp,
	{ tenant, json }: { readonly tenant: string | undefined; readonly json?: boolean | undefined },
): Promise<number> {
	await using shards = await openShards(named);
	const maps = await Promise.all(shards.services.map((parts) => read(parts, tenant)));
	if (tenant === undefined) {
		const rows = maps.flatMap(({ service, map }) => [
			...map.shards.map(({ shard, state, tenants }) => [service, `${shard}`, state, `${tenants}`]),
			...shards.configured
				.filter((number) => !map.shards.some(({ shard }) => shard === number))
				.map((number) => [service, `${number}`, 'not started', '0']),
		]);
		const all = maps.map(({ service, map }) => ({ service, ...map }));
		printRows(all, json, () => textOf([['SERVICE', 'SHARD', 'STATE', 'TENANTS'], ...rows], all));
		return exitCodes.ok;
	}
	const places = maps.map(({ service, map: { move }, shard }) => ({
		service,
		tenant,
		shard,
		move: move?.tenant === tenant ? move : undefined,
	}));
	const rows = places.map(({ service, shard }) => [service, `${shard ?? 'not assigned'}`]);
	printRows(places, json, () => textOf([['SERVICE', 'SHARD'], ...rows], places));
	return exitCodes.ok;
}

async function read({ service, databaseOf }: MoveParts, tenant: string | undefined) {
	const [map, placement] = await (await databaseOf(1)).snapshot((session) =>
		Promise.all([
			readMap(session),
			tenant === undefined ? undefined : readPlacement(session, tenant),
		]),
	);
	return { service: service.contract.name, map, shard: placement?.shard };
}

function textOf(
	rows: readonly (readonly string[])[],
	moves: readonly { readonly service: string; readonly move: Move }[],
): string {
	const unfinished = moves.flatMap(({ service, move }) =>
		move === undefined
			? []
			: `${service}: '${printable(move.tenant)}' is moving from shard ${move.source} to ${move.target}, and may be paused. If that command has ended, run it again, or run \`flotilla shards abort\`.`,
	);
	return [table(rows), ...unfinished].join('\n\n');
}
