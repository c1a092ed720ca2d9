import { hex } from '../../context/hex.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import type { Database, DatabaseDeclaration, Dialect } from '../../host/database.ts';
import { containsPhrase } from '../../sql/ddl.ts';
import { codeOf } from '../../sql/lexer.ts';
import {
	portabilityProblem,
	transactionStatement,
	withIdentityKeysAs,
	withoutConcurrently,
} from '../statements/portable-sql.ts';
import { allSetBased } from '../statements/set-based.ts';
import { incompatibleStatement } from './compatible-sql.ts';
import type { CurrentSchema, Migration, PlatformMigration } from './migration.ts';
import { unrepeatableStatement } from './non-transactional.ts';
import { schemaOf, toleratingSchema } from './service-schema.ts';

export interface MigrationPlan {
	readonly platform: readonly Migration[];
	readonly service: readonly Migration[];
	/** The option `database` of the service. */
	readonly declaration?: DatabaseDeclaration | undefined;
	/** Whether another tool runs the service's migrations on this database. */
	readonly isManagedElsewhere?: boolean;
	/** The optional features that the service uses. They are migrated after the platform, and before the service. */
	readonly features?: readonly {
		readonly name: string;
		readonly migrations?: readonly Migration[];
	}[];
}

/** The owner of a migration: the platform with its built-in features, the service, or a user's feature. */
export type Owner = 'flotilla' | 'service' | `feature:${string}`;

/** A migration as one database runs it. */
export interface Step {
	readonly owner: Owner;
	readonly name: string;
	readonly sql: string;
	readonly dialect: Dialect;
	readonly checksum: string;
	readonly formerChecksums: readonly unknown[];
	/** Whether one text serves both dialects. */
	readonly portable: boolean;
	/**
	 * Whether the migration declares itself compatible with older versions; `undefined` if it does
	 * not say.
	 */
	readonly compatible: boolean | undefined;
	readonly transaction: boolean;
	/** The schema of its tables on PostgreSQL, unless that is the platform's. */
	readonly schema?: string | undefined;
	readonly result?: CurrentSchema | undefined;
}

export function stepsOfPlan(database: Database, plan: MigrationPlan, crypto: Cryptography): Step[] {
	return [
		...stepsOf('flotilla', plan.platform, database, crypto),
		...(plan.features ?? []).flatMap(({ name, migrations = [] }) => {
			const isBuiltIn = migrations.every((one) => one.name.startsWith('flotilla-'));
			return stepsOf(isBuiltIn ? 'flotilla' : `feature:${name}`, migrations, database, crypto);
		}),
		...stepsOf('service', plan.isManagedElsewhere ? [] : plan.service, database, crypto).map(
			(step) => asDeclared(step, plan.declaration),
		),
	];
}

function asDeclared(step: Step, declaration: DatabaseDeclaration = {}): Step {
	const { dialect = 'portable' } = declaration;
	if (dialect === 'portable') return step;
	const schema = schemaOf(declaration);
	const sql = schema === undefined ? step.sql : toleratingSchema(step.sql, schema);
	return { ...step, sql, schema, portable: false };
}

function stepsOf(
	owner: Owner,
	migrations: readonly PlatformMigration[],
	database: Database,
	crypto: Cryptography,
): Step[] {
	const seen = new Set<string>();
	return migrations.map((migration) => {
		const { name, sql: text, compatible, transaction = true, formerChecksums = [] } = migration;
		if (seen.has(name)) {
			const message = `The migration '${name}' of '${database.name}' exists twice.`;
			throw new FlotillaError('FLOTILLA_MIGRATION_CHANGED', message);
		}
		seen.add(name);
		const { dialect } = database;
		const chosen = typeof text === 'string' ? text : text[dialect];
		// Editors and git may change line ends.
		const own = chosen.replaceAll('\r\n', '\n');
		const known = knownOfText(own);
		known.checksum ??= hex(crypto.digest(own));
		const sql = (migration.prelude ?? '') + own;
		const portable = typeof text === 'string';
		const { checksum } = known;
		return {
			owner,
			name,
			sql,
			dialect,
			checksum,
			formerChecksums,
			portable,
			compatible,
			transaction,
			result: migration.result,
		};
	});
}

/** @throws {FlotillaError} `FLOTILLA_MIGRATION_NOT_PORTABLE`, `FLOTILLA_MIGRATION_FAILED`: the step must not run. */
export function examine(database: Database, step: Step): void {
	const known = knownOf(step);
	if (!known.isValid) rejectInvalid(database, step);
	known.isValid = true;
}

function rejectInvalid(database: Database, step: Step): void {
	const { name, sql, portable, compatible, transaction } = step;
	const subject = `The migration '${name}' of '${database.name}'`;
	const problem = portable
		? portabilityProblem(withIdentityKeysAs(transaction ? sql : withoutConcurrently(sql), 'bigint'))
		: undefined;
	if (problem !== undefined) {
		throw new FlotillaError('FLOTILLA_MIGRATION_NOT_PORTABLE', `${subject}: ${problem}.`);
	}
	const statement = transactionStatement(sql, step.dialect);
	if (statement !== undefined) {
		const message = `${subject} was rejected: '${statement}' would end the transaction it runs in.`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
	}
	if (transaction && withoutConcurrently(sql) !== sql) {
		const message = `${subject} was rejected: 'concurrently' cannot run in a transaction. Add \`transaction: false\`.`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
	}
	const unrepeatable = transaction ? undefined : unrepeatableStatement(sql, step.dialect);
	if (unrepeatable !== undefined) {
		const message = `${subject} was rejected: without a transaction it runs again after a crash, and '${unrepeatable.slice(0, 200)}' would then fail. Write 'if not exists NAME' or 'if exists NAME'.`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
	}
	const change = compatible ? incompatibleStatement(sql, step.dialect, step.schema) : undefined;
	if (change !== undefined) {
		const message = `${subject} was rejected: it says \`compatible: true\`, but '${change.slice(0, 200)}' is not an addition that every running version can tolerate.`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
	}
}

export function isCompatibleStep(step: Step): boolean {
	const known = knownOf(step);
	known.isCompatible ??=
		step.compatible ?? incompatibleStatement(step.sql, step.dialect, step.schema) === undefined;
	return known.isCompatible;
}

/** The statement may be in a `do` block. */
export function addsEnumValue(step: Step): boolean {
	const known = knownOf(step);
	known.addsEnumValue ??=
		step.dialect === 'postgres' &&
		['alter type _ add value', 'alter type _ . _ add value'].some((phrase) =>
			containsPhrase(codeOf(step.sql, 'postgres'), phrase),
		);
	return known.addsEnumValue;
}

/** The results of the checks of a step. */
interface Known {
	isValid?: true;
	isCompatible?: boolean;
	addsEnumValue?: boolean;
}

interface KnownText {
	checksum?: string;
	/** By the options of the steps that have this text. */
	readonly steps: Map<string, Known>;
}

/** Cached, because all services, and all processes of a simulation, check the same migrations of the platform. */
const knownTexts = new Map<string, KnownText>();

function knownOfText(sql: string): KnownText {
	const known = knownTexts.get(sql) ?? { steps: new Map() };
	knownTexts.set(sql, known);
	return known;
}

function knownOf({ sql, dialect, portable, compatible, transaction, schema }: Step): Known {
	const { steps } = knownOfText(sql);
	const options = `${dialect} ${portable} ${compatible} ${transaction} ${schema}`;
	const known = steps.get(options) ?? {};
	steps.set(options, known);
	return known;
}

/** The SQL of a step within a transaction. */
export function scriptOf({ sql, portable, owner }: Step, { dialect, kind }: Database): string {
	const script = withoutConcurrently(sql);
	if (dialect === 'postgres') return script;
	const own = portable ? withIdentityKeysAs(script, 'integer primary key autoincrement') : script;
	// An upgrade must succeed with any number of rows. The platform's migrations obey the rules of `setBased`.
	return kind === 'replicated' && owner === 'flotilla' ? allSetBased(own) : own;
}
