// Earlier releases stored ids without their tenants. Hashes and idempotency keys were made from those ids, so they cannot change.
// `flotilla_earlier_ids` lists them, each with the tenant that its data names. One that names none, or several, stays open to all.
import {
	isUnstated,
	type Owner,
	storedId,
	tenantMark,
	tenantRequired,
} from '../../context/tenant-ids.ts';
import type { Database, Dialect, SqlSession } from '../../host/database.ts';
import { type Sql, sql } from '../statements/sql.ts';

/** A kind of things whose ids belong to tenants. */
export interface IdKind {
	/** Its name in `flotilla_earlier_ids`, and in errors. */
	readonly name: 'saga' | 'stream' | 'person';
	readonly table: Sql;
	/** The primary key of the table. */
	readonly column: Sql;
	/** The condition for a row that holds data for a thing that nobody has created yet. */
	readonly isUnclaimed?: Sql;
}

/** Where an owner finds a thing, or stores it. */
export interface ResolvedId {
	readonly id: string;
	/** `undefined` for a thing that is open to all. */
	readonly tenant: string | undefined;
	/** Whether an earlier release has kept data under the given id that may be this tenant's, or another's. */
	readonly isContested?: true;
}

/** Listed for data that was kept for a thing before it existed, and whose tenant is not known. No tenant reaches it. */
const unknownTenant = '';

/** Announce the first use by a tenant, and an import of earlier ids, to the other processes of a database. */
const [tenantsMessage, earlierMessage] = ['tenants', 'earlier ids'];

/** Finds the stored ids of one kind in one service. Without tenants and without earlier ids it reads only once. */
export class TenantIds {
	readonly #kind: IdKind;
	readonly #database: Pick<Database, 'notify'>;
	/** Both only save statements, so they may be true without cause. `undefined` until they are read. */
	#mayHaveTenants: boolean | undefined;
	#mayHaveEarlier: boolean | undefined;

	constructor(kind: IdKind, database: Pick<Database, 'notify' | 'onNotify'>) {
		this.#kind = kind;
		this.#database = database;
		database.onNotify((message) => {
			if (message === `${earlierMessage} ${kind.name}`) this.#mayHaveEarlier = true;
			if (message === `${tenantsMessage} ${kind.name}`) this.#mayHaveTenants = true;
			// Any other message may have been lost.
			if (message === '') this.#mayHaveTenants ||= undefined;
		});
	}

	/** The stored form of an id that no earlier release can have used. */
	fresh(tenant: string | undefined, id: string): string {
		if (tenant !== undefined && !this.#mayHaveTenants) {
			this.#mayHaveTenants = true;
			this.#database.notify(`${tenantsMessage} ${this.#kind.name}`);
		}
		return storedId(tenant, id);
	}

	/**
	 * Returns the id under which an owner finds a thing, or stores it.
	 *
	 * @throws {FlotillaError} `FLOTILLA_TENANT_REQUIRED`: code without a tenant has no such thing, but a tenant has.
	 */
	async resolve(session: SqlSession, owner: Owner, id: string): Promise<ResolvedId> {
		const { tenant } = owner;
		if (tenant !== undefined) {
			const earlier = await this.earlier(session, id);
			if (earlier?.tenant === unknownTenant && (await this.#isUnclaimed(session, id)))
				return { id: this.fresh(tenant, id), tenant, isContested: true };
			if (earlier !== undefined && (earlier.tenant ?? tenant) === tenant) return { id, ...earlier };
		} else if (isUnstated(owner)) {
			this.#mayHaveTenants ??= (await this.hasTenants(session)) || this.#mayHaveTenants === true;
			if (this.#mayHaveTenants) await this.#rejectMiss(session, id);
		}
		return { id: this.fresh(tenant, id), tenant };
	}

	/** Reads whether a tenant has any thing of this kind. Partial indexes have these conditions. */
	async hasTenants(session: SqlSession): Promise<boolean> {
		const { name, table, column } = this.#kind;
		const { rows } = await session.query(sql`
			select 1 as found where exists (select 1 from flotilla_earlier_ids where kind = ${name} and tenant is not null and tenant <> '')
				or exists (select 1 from ${table}
					where replace(${column}, '@tenant=', '') <> ${column} and substr(${column}, length(${column}) - 7) <> '@tenant=')`);
		return rows.length > 0;
	}

	/** Finds an id of an earlier release. */
	async earlier(
		session: SqlSession,
		id: string,
	): Promise<{ readonly tenant: string | undefined } | undefined> {
		const from = sql`from flotilla_earlier_ids where kind = ${this.#kind.name}`;
		this.#mayHaveEarlier ??=
			(await session.query(sql`select id ${from} limit 1`)).rows.length > 0 ||
			this.#mayHaveEarlier === true;
		if (!this.#mayHaveEarlier) return undefined;
		const [row] = (await session.query(sql`select tenant ${from} and id = ${id}`)).rows;
		return row && { tenant: row.tenant === null ? undefined : String(row.tenant) };
	}

	/** Records that imported data of a tenant has an id of an earlier release. */
	async addEarlier(session: SqlSession, tenant: string, id: string): Promise<void> {
		const { name } = this.#kind;
		this.fresh(tenant, id);
		if (!this.#mayHaveEarlier) this.#database.notify(`${earlierMessage} ${name}`);
		this.#mayHaveEarlier = true;
		await session.query(sql`
			insert into flotilla_earlier_ids (kind, id, tenant) values (${name}, ${id}, ${tenant})
			on conflict (kind, id) do update set tenant = null where flotilla_earlier_ids.tenant <> excluded.tenant`);
	}

	async #isUnclaimed(session: SqlSession, id: string): Promise<boolean> {
		const { rows } = await session.query(sql`select 1 as found where ${this.#hasUnclaimed(id)}`);
		return rows.length > 0;
	}

	#hasUnclaimed(id: string): Sql {
		const { table, column, isUnclaimed } = this.#kind;
		if (isUnclaimed === undefined) return sql`1 = 0`;
		return sql`exists (select 1 from ${table} where ${column} = ${id} and ${isUnclaimed})`;
	}

	async #rejectMiss(session: SqlSession, id: string): Promise<void> {
		const { name, table, column } = this.#kind;
		const { rows } = await session.query(sql`
			select 1 as found
			where exists (select 1 from flotilla_earlier_ids where kind = ${name} and id = ${id}
					and (tenant <> '' or ${this.#hasUnclaimed(id)}))
				or exists (select 1 from ${table} where ${isOfAnyTenant(column, id)})
				and not exists (select 1 from ${table} where ${column} = ${storedId(undefined, id)})`);
		if (rows.length > 0) throw tenantRequired(`A tenant has the ${name} '${id}'`);
	}
}

/** Whether a column holds this id of any tenant. The range lets an index find it, and is wide enough for the order of a locale. */
export function isOfAnyTenant(column: Sql, id: string): Sql {
	const prefix = sql`cast(${`${id}${tenantMark}`} as text)`;
	return sql`(${column} > ${`${id}@tenant`} and ${column} < ${`${id}@tenanu`}
		and substr(${column}, 1, length(${prefix})) = ${prefix} and ${column} <> ${prefix}
		and substr(${column}, length(${prefix}) + 1) not like '%@%')`;
}

// Applied migrations are made from the following texts, so they never change.

/** The tenant in a stored origin, or null. PostgreSQL would reject the whole JSON for a `\u0000` in its subject. */
export function tenantInSql(dialect: Dialect, context: string): string {
	return dialect === 'sqlite'
		? `case when json_valid(${context}) then json_extract(${context}, '$.principal.tenant') end`
		: `(substring(${context} from '"tenant":("(?:[^"' || repeat(chr(92), 2) || ']|' || repeat(chr(92), 2) || '.)*")')::json #>> '{}')`;
}

/** `storedId` as SQL. */
export function storedIdInSql(tenant: string, id: string): string {
	return `(${id} || coalesce('@tenant=' || replace(replace(${tenant}, '%', '%25'), '@', '%40'),
		case when replace(${id}, '@tenant=', '') = ${id} then '' else '@tenant=' end))`;
}
