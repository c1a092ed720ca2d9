import jsTokens from 'js-tokens';

/** Replaces all but line breaks by spaces, so that positions stay. */
export function blank(text: string): string {
	return text.replaceAll(/.+/g, ({ length }) => ' '.repeat(length));
}

/** Blanks comments and the text of literals, so that a search finds only code. Strings keep their quotes. */
export function mask(code: string): string {
	let masked = '';
	for (const { type, value } of jsTokens(code)) {
		if (type === 'StringLiteral') masked += `"${blank(value.slice(2))}"`;
		else if (type.endsWith('Comment')) masked += blank(value);
		else if (/Template|RegularExpression/.test(type)) masked += `\`${blank(value.slice(1))}`;
		else masked += value;
	}
	return masked;
}
