import { mask } from './mask.ts';

/** How the transform assigns a member that it does not know to be a string: `E[E["A"] = 1] = "A";`. */
const MEMBER = /^( *)([\p{ID_Continue}$]+)\[(\2\[(" *")\]) = (.*?)\] = " *";$/dgmsu;

/**
 * Corrects the enum members that depend on another module, whose values a transform of one file does not know. It takes
 * `A = Other.A` for a number, so a string would get a reverse mapping, and it makes the next member `undefined`.
 * No line moves.
 */
export function withImportedEnumValues(code: string): string {
	let [result, copied, previous] = ['', 0, ''];
	for (const found of mask(code).matchAll(MEMBER)) {
		const [whole = '', indent, owner = '', member = '', key, value = ''] = (
			found.indices ?? []
		).map((range) => code.slice(...(range as [number, number])));
		let statement = whole;
		if (value === 'void 0') {
			statement = `${indent}${owner}[${member} = ${previous} + 1] = ${key};`;
		} else if (Number.isNaN(Number(value))) {
			// The value keeps its column, for the source map.
			const assignment = `${indent}${' '.repeat(owner.length + 1)}${member} = ${value};`;
			statement = `${assignment} if (typeof ${member} !== "string") ${owner}[${member}] = ${key};`;
		}
		result += code.slice(copied, found.index) + statement;
		[copied, previous] = [found.index + whole.length, member];
	}
	return result + code.slice(copied);
}
