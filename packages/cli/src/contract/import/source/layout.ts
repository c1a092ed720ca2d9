// Every text of an imported file reaches the module through these functions, so that none can become code.

const INLINE_WIDTH = 80;
const COMMENT_WIDTH = 110;

function indented(text: string): string {
	return text.replaceAll(/^(?=.)/gm, '\t');
}

/** A list in brackets or braces: on one line if it is short, otherwise an item on each. */
export function listSource(
	[open, close]: '[]' | '{}',
	items: readonly string[],
	separator = ',',
): string {
	const inline = items.join(`${separator} `);
	const space = open === '{' && items.length > 0 ? ' ' : '';
	if (inline.length <= INLINE_WIDTH && !inline.includes('\n'))
		return `${open}${space}${inline}${space}${close}`;
	return `${open}\n${indented(items.map((item) => `${item}${separator}\n`).join(''))}${close}`;
}

export function keySource(key: string): string {
	if (key === '__proto__') return `[${literal(key)}]`;
	return /^[A-Za-z_$][\w$]*$/.test(key) ? key : literal(key);
}

/** The members of an object of plain data, without those that are `undefined`. */
export function memberSources(value: object): string[] {
	return Object.entries(value).flatMap(([key, member]) =>
		member === undefined ? [] : `${keySource(key)}: ${literal(member)}`,
	);
}

/** Plain data as an expression. */
export function literal(value: unknown): string {
	if (Array.isArray(value)) return listSource('[]', value.map(literal));
	if (typeof value === 'object' && value !== null) return listSource('{}', memberSources(value));
	if (typeof value !== 'string') return String(value);
	const json = JSON.stringify(value).replaceAll(
		/[\u2028-\u202e\u2066-\u2069]/g,
		(one) => `\\u${one.charCodeAt(0).toString(16)}`,
	);
	return /['"]/.test(value) ? json : `'${json.slice(1, -1)}'`;
}

/** Breaks prose into lines without control characters. */
export function wrappedLines(prose: string): readonly string[] {
	const lines: string[] = [];
	for (const word of prose.split(/[\s\p{C}]+/u).filter(Boolean)) {
		const fits = (lines.at(-1)?.length ?? Infinity) + word.length < COMMENT_WIDTH;
		lines.push(fits ? `${lines.pop()} ${word}` : word);
	}
	return lines;
}

/** The first paragraph of a description as a doc comment with a line break, or nothing. */
export function docComment({ description, deprecated }: Readonly<Record<string, unknown>>): string {
	const [paragraph = ''] =
		typeof description === 'string' ? description.trim().split(/\n\s*\n/, 1) : [];
	const lines = [
		...wrappedLines(paragraph.replaceAll('*/', '*\\/')),
		...(deprecated === true ? ['@deprecated'] : []),
	];
	if (lines.length <= 1) return lines.map((line) => `/** ${line} */\n`).join('');
	return `/**\n${lines.map((line) => ` * ${line}\n`).join('')} */\n`;
}
