import { blank, mask } from './mask.ts';

/** The keyword of a class, a bracket, or a line that could be a public field without a value, as the transform prints it. */
const TOKEN =
	/(?<![\p{ID_Continue}$#.])class(?= *[\p{ID_Continue}${])|[()[\]{}]|^ *(?:static )?(?:[\p{ID_Continue}$]+|" *");$/gmu;

/**
 * Blanks the fields without a value in the output of the transform. Without `useDefineForClassFields`, `name?: string` is
 * only a type, but the transform defines it as `undefined`, which `{ ...row, ...patch }` would copy.
 */
export function withoutEmptyFields(code: string): string {
	/** The open brackets, and among them each class whose body has not begun. */
	const open: ('bracket' | 'class' | 'body')[] = [];
	let [result, copied] = ['', 0];
	for (const { 0: token, index } of mask(code).matchAll(TOKEN)) {
		if (token === 'class') open.push('class');
		else if (token === '{' && open.at(-1) === 'class') open[open.length - 1] = 'body';
		else if ('([{'.includes(token)) open.push('bracket');
		else if (')]}'.includes(token)) open.pop();
		else if (open.at(-1) === 'body') {
			result += code.slice(copied, index) + blank(token);
			copied = index + token.length;
		}
	}
	return result + code.slice(copied);
}
