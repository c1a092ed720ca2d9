import type { SqlStatement } from '../../host/database.ts';
import { withoutComments } from '../portable-sql.ts';

type Template = SqlStatement['strings'];

interface Traits {
	readonly beginsWithWrite: boolean;
	readonly outlivesFunction: boolean;
	readonly changesSettings: boolean;
	readonly needsTransaction: boolean;
	readonly platformText: string;
}

/** A block or a procedure may change settings too. */
const settingSql = /\bset_config\b|^(?:set|do|call)\b/;

/** The transaction's id, also as the version of a row, its locks, temporary tables, cursors, and notifications, which a commit deduplicates. */
const statefulSql =
	/_xact_|\btxid_|\bxmin\b|\bpg_(?:try_)?advisory_|\bpg_notify\b|\btemp(?:orary)?\s+(?:table|view|sequence)\b|\binto\s+(?:\w+\s+)?temp(?:orary)?\s|\bpg_(?:temp|settings)\b|^(?:declare|lock|notify)\b/;

const known = new WeakMap<Template, Traits>();

function traitsOf(template: Template): Traits {
	let traits = known.get(template);
	if (traits === undefined) {
		const text = withoutComments(template.join('?'))
			.replace(/^[\s;]+/, '')
			.toLowerCase();
		traits = {
			beginsWithWrite: /^(?:insert|update|delete)\b/.test(text),
			outlivesFunction: statefulSql.test(text) || settingSql.test(text),
			changesSettings: settingSql.test(text),
			needsTransaction: /^(?:declare|set|savepoint)\b/.test(text),
			platformText: text.includes('flotilla_') ? text : '',
		};
		known.set(template, traits);
	}
	return traits;
}

/** Other statements may write too. */
export function beginsWithWrite(template: Template): boolean {
	return traitsOf(template).beginsWithWrite;
}

/** Whether a statement may leave state behind that later functions of its server transaction would see. */
export function outlivesFunction(template: Template): boolean {
	return traitsOf(template).outlivesFunction;
}

export function changesSettings(template: Template): boolean {
	return traitsOf(template).changesSettings;
}

/** Whether a statement only prepares later ones, so that it makes no sense as a snapshot by itself. */
export function needsTransaction(template: Template): boolean {
	return traitsOf(template).needsTransaction;
}

/** The text of a statement in lower case if it names a table of the platform; otherwise `''`. */
export function platformTextOf(template: Template): string {
	return traitsOf(template).platformText;
}
