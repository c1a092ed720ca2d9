import jsTokens from 'js-tokens';

/** Blanks the comments of JavaScript or TypeScript. Positions and lines stay, so that a match still locates its code. */
export function withoutComments(source: string): string {
	return Array.from(jsTokens(source), ({ type, value }) =>
		type.endsWith('Comment') ? value.replaceAll(/./g, ' ') : value,
	).join('');
}
