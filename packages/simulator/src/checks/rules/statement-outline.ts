const STRING_OR_COMMENT =
	/'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`[^`]*`|\/\/.*|\/\*[\s\S]*?\*\//g;

/** Ends a line after which an expression continues. The colon of a `case` does not. */
const OPEN_END = /(?:[=([,?.&|+]|(?<!\bdefault|\bcase [^:\n]+):|=>|\b(?:await|return|yield))$/;

/**
 * Returns a statement of TypeScript without what is inside of its brackets, such as `await db().update().set()`. It needs
 * no semicolons. `undefined` if the code is only a part of an expression.
 *
 * @param before The text up to the beginning of the code.
 */
export function outlineOf(code: string, before: string): string | undefined {
	if (OPEN_END.test(before.replaceAll(STRING_OR_COMMENT, withoutContent).trimEnd()))
		return undefined;
	const text = code.replaceAll(STRING_OR_COMMENT, withoutContent).replaceAll(/\s+(?=\.[\w$])/g, '');
	let [outline, depth] = ['', 0];
	for (const character of text) {
		if (depth === 0 && ';\n}'.includes(character)) return outline.trim();
		if (')]}'.includes(character) && --depth < 0) return undefined;
		if (depth === 0) outline += character;
		if ('([{'.includes(character)) depth++;
	}
	return undefined;
}

function withoutContent(found: string): string {
	return found.startsWith('/') ? '' : "''";
}
