// Two results of the transform differ from those of tsc, without an error. No correction moves a line.
import type { AnyNode, AssignmentExpression, Node, PropertyDefinition } from 'acorn';
import { type Edit, edited } from './edits.ts';
import { blank, mask } from './mask.ts';
import { nodesOf, parsed } from './syntax-tree.ts';

/**
 * Corrects the enum members that depend on another module, whose values a transform of one file does not know. It takes
 * `A = Other.A` for a number, so a string would get a reverse mapping, and it makes the next member `undefined`.
 */
export function withImportedEnumValues(code: string): string {
	const textOf = ({ start, end }: Node): string => code.slice(start, end);
	return corrected(code, (node) => {
		if (node.type !== 'BlockStatement') return [];
		const members = node.body.flatMap((statement) => enumMemberOf(statement) ?? []);
		return members.flatMap(({ whole, inner, owner, key }, index): readonly Edit[] => {
			const { left, right } = inner;
			const previous = members[index - 1]?.inner.left;
			if (right.type === 'Literal') return [];
			if (previous !== undefined && textOf(right) === 'void 0')
				return [{ start: right.start, end: right.end, text: `${textOf(previous)} + 1` }];
			const member = textOf(left);
			const reverse = `, typeof ${member} === "string" || (${owner}[${member}] = ${JSON.stringify(key)})`;
			return [
				replaced(code, { start: whole.start, end: inner.start }),
				replaced(code, { start: inner.end, end: whole.end }, reverse),
			];
		});
	});
}

/** Recognises how the transform assigns a member that it does not know to be a string: `E[E["A"] = 1] = "A"`. */
function enumMemberOf(statement: AnyNode) {
	const whole = statement.type === 'ExpressionStatement' ? statement.expression : undefined;
	if (whole?.type !== 'AssignmentExpression' || whole.right.type !== 'Literal') return undefined;
	const outer = targetOf(whole);
	const inner = outer?.property;
	if (outer === undefined || inner?.type !== 'AssignmentExpression') return undefined;
	const { owner, property } = targetOf(inner) ?? {};
	const key = whole.right.value;
	const isMember = owner === outer.owner && property?.type === 'Literal' && property.value === key;
	return isMember ? { whole, inner, owner: outer.owner, key } : undefined;
}

/** The parts of `owner[property] = …`. */
function targetOf({ left }: AssignmentExpression) {
	if (left.type !== 'MemberExpression' || left.object.type !== 'Identifier') return undefined;
	return { owner: left.object.name, property: left.property };
}

/**
 * Assigns fields instead of defining them, as tsc does without `useDefineForClassFields`. There, `name?: string` is only a
 * type, and `status = 'open'` calls a setter. The transform gets this right only in a class with parameter properties.
 */
export function withAssignedFields(code: string): string {
	return corrected(code, (node) => {
		if (node.type !== 'ClassBody') return [];
		return node.body.flatMap((member, index) => {
			if (member.type !== 'PropertyDefinition' || member.key.type === 'PrivateIdentifier')
				return [];
			if (!member.value) return removalOf(code, member);
			const previousEnd = node.body[index - 1]?.end ?? node.start + 1;
			return assignmentOf(code, member, previousEnd);
		});
	});
}

/** A field that is `undefined` would be copied by `{ ...row, ...patch }`. */
function removalOf(code: string, field: PropertyDefinition): readonly Edit[] {
	const { key, start, end } = field;
	if (key.type !== 'AssignmentExpression') return [replaced(code, field)];
	// The transform saves a computed key for the constructor, in `[_a = a];`. A hidden method still evaluates it there.
	return [
		replaced(code, { start, end: key.start }, 'static [('),
		replaced(code, { start: key.end, end }, ', Symbol())]() {}'),
	];
}

/**
 * Turns `a = 1` into `#__0 = void (this.a = 1)`, which runs at the same time. The new code follows the previous member,
 * so that the columns of the value stay where the source map has them.
 */
function assignmentOf(
	code: string,
	field: PropertyDefinition,
	previousEnd: number,
): readonly Edit[] {
	const { key, start, end, computed } = field;
	// Its key must be evaluated once, not for each instance.
	if (computed) return [];
	const isName = key.type === 'Identifier';
	const target = `;${field.static ? 'static ' : ''}#__${start} = void (this${isName ? '.' : '['}`;
	const { start: valueStart } = field.value as Node;
	const equals = {
		start: key.end,
		end: key.end + mask(code.slice(key.end, valueStart)).indexOf('='),
	};
	return [
		replaced(code, { start: previousEnd, end: key.start }, target),
		...(isName ? [] : [replaced(code, equals, ']')]),
		{ start: code[end - 1] === ';' ? end - 1 : end, end, text: ');' },
	];
}

/** Keeps the line breaks of the range, after the new code. */
function replaced(code: string, { start, end }: Pick<Node, 'start' | 'end'>, text = ''): Edit {
	return { start, end, text: text + blank(code.slice(start, end)) };
}

function corrected(code: string, editsOf: (node: AnyNode) => readonly Edit[]): string {
	return edited(code, nodesOf(parsed(code)).flatMap(editsOf));
}
