import { readFileSync } from 'node:fs';
import { type ESTree, parseSync } from 'vite';

/** A property of a constant. */
interface Member {
	readonly name: string;
	/** Its doc comment on one line, up to the first tag. */
	readonly comment: string;
}

/**
 * Reads the members of an exported constant.
 *
 * @throws {Error} There is none of this name, or a member has no comment.
 */
export function membersOf(file: string, name: string): Member[] {
	const text = readFileSync(file, 'utf8');
	const { program: ast, comments } = parseSync(file, text);
	const declared = ast.body.flatMap((statement) =>
		statement.type === 'ExportNamedDeclaration' ? [statement.declaration] : [],
	);
	const members = declared.flatMap((declaration): readonly ESTree.Node[] => {
		if (declaration?.type !== 'VariableDeclaration') return [];
		const [{ id, init } = {}] = declaration.declarations;
		if (id?.type !== 'Identifier' || id.name !== name) return [];
		const value = init?.type === 'TSAsExpression' ? init.expression : init;
		return value?.type === 'ObjectExpression' ? value.properties : [];
	});
	if (members.length === 0) throw new Error(`${file} has no ${name} with members`);
	return members.map((member) => {
		if (!('key' in member)) throw new Error(`${name} has a member without a name`);
		const key = text.slice(member.key.start, member.key.end);
		const comment = comments.findLast(({ end }) => end <= member.start);
		if (comment === undefined || text.slice(comment.end, member.start).trim() !== '') {
			throw new Error(`${file} has no comment on ${key} of ${name}`);
		}
		return {
			name: key,
			comment: comment.value
				.replaceAll(/\s*\n\s*\* ?|^\*/g, ' ')
				.replace(/\s@\w.*/, '')
				.trim(),
		};
	});
}
