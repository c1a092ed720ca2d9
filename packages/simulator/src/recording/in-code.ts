/** A comment that ends in its line, or a character that begins none. Without a space before it, a slash may be part of a pattern for files. */
const SKIPPED = String.raw`(?<!\S)/\*(?:(?!\*/).)*\*/|(?!(?<!:)//|(?<!\S)/\*).`;

/** Matches a piece of code outside of comments. The further lines of a block comment must begin with an asterisk. */
export function inCode(piece: string): RegExp {
	return new RegExp(String.raw`^(?![\t ]*\*)(?:${SKIPPED})*?(?:${piece})`, 'm');
}
