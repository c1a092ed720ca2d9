// The SQL of filters. It avoids `like`, which ignores case only in SQLite and would treat `%` and `_` as wildcards.

import { lastingAddress } from '../context/identity.ts';
import { type Sql, sql } from '../database/statements/sql.ts';
import type { QueueFilter } from './queue-filter.ts';

/** Makes the condition of each field of a filter. The compiler checks that none is forgotten. */
export type Conditions<Filter> = {
	readonly [Field in keyof Filter]-?: (value: NonNullable<Filter[Field]>) => Sql;
};

/** The condition that a row matches all fields that are set. */
export function conditionOf<Filter extends object>(
	filter: Filter,
	conditions: Conditions<Filter>,
): Sql {
	return (Object.keys(conditions) as (keyof Filter)[]).reduce((all, field) => {
		const value = filter[field];
		if (value === undefined || value === null) return all;
		return sql`${all} and (${conditions[field](value)})`;
	}, sql`1 = 1`);
}

/** For a boolean field: the condition, or its opposite. */
export function whether(condition: Sql): (isWanted: boolean) => Sql {
	return (isWanted) => (isWanted ? condition : sql`not (${condition})`);
}

export function startsWith(column: Sql, prefix: string): Sql {
	return sql`substr(${column}, 1, length(cast(${prefix} as text))) = ${prefix}`;
}

export function endsWith(column: Sql, suffix: string): Sql {
	return sql`substr(${column}, length(${column}) - length(cast(${suffix} as text)) + 1) = ${suffix}`;
}

export function contains(
	column: Sql,
	part: string,
	{ ignoreCase }: Pick<QueueFilter, 'ignoreCase'>,
): Sql {
	if (ignoreCase)
		return sql`replace(lower(${column}), lower(cast(${part} as text)), '') <> lower(${column})`;
	return sql`replace(${column}, ${part}, '') <> ${column}`;
}

/** Whether the column `operation` has this address in any version, or a command of this name. */
export function isCommand(command: string): Sql {
	return sql`operation = ${lastingAddress(command)} or ${endsWith(sql`operation`, `/${command}`)}`;
}
