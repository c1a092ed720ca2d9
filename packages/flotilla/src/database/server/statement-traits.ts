import type { SqlStatement } from '../../host/database.ts';

type Template = SqlStatement['strings'];

interface Traits {
	readonly beginsWithWrite: boolean;
	readonly outlivesFunction: boolean;
	readonly platformText: string;
}

/** Settings, the transaction's id and locks, temporary tables and cursors. */
const statefulSql = /\bset_config\b|_xact_|\btxid_|\bon\s+commit\b|^\s*(?:declare|lock|do|call)\b/;

const known = new WeakMap<Template, Traits>();

function traitsOf(template: Template): Traits {
	let traits = known.get(template);
	if (traits === undefined) {
		const text = template.join('?').toLowerCase();
		traits = {
			beginsWithWrite: /^\s*(?:insert|update|delete)\b/.test(text),
			outlivesFunction: statefulSql.test(text),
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

/** The text of a statement in lower case if it names a table of the platform; otherwise `''`. */
export function platformTextOf(template: Template): string {
	return traitsOf(template).platformText;
}
