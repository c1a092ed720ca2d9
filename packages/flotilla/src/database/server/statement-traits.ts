import type { SqlStatement } from '../../host/database.ts';

type Template = SqlStatement['strings'];

interface Traits {
	readonly beginsWithWrite: boolean;
	readonly outlivesFunction: boolean;
	readonly changesSettings: boolean;
	readonly needsTransaction: boolean;
	readonly platformText: string;
}

/** Settings, the transaction's id and locks, temporary tables and cursors. */
const statefulSql = /\bset_config\b|_xact_|\btxid_|\bon\s+commit\b|^\s*(?:declare|lock|do|call)\b/;

/** The engine rejects every other form of `set`. */
const settingSql = /\bset_config\b|(?:^|\*\/|\n)\s*set\s+(?:local|constraints)\s+[\w"]/;

const known = new WeakMap<Template, Traits>();

function traitsOf(template: Template): Traits {
	let traits = known.get(template);
	if (traits === undefined) {
		const text = template.join('?').toLowerCase();
		traits = {
			beginsWithWrite: /^\s*(?:insert|update|delete)\b/.test(text),
			outlivesFunction: statefulSql.test(text) || settingSql.test(text),
			changesSettings: settingSql.test(text),
			needsTransaction: /^\s*(?:declare|set)\b/.test(text),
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
