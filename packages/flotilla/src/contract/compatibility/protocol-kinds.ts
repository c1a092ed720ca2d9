import type { Form } from './forms.ts';

const INT32_MIN = -(2 ** 31);
const INT32_MAX = 2 ** 31 - 1;

/** The kinds of values, as seen by protocols that have their own type systems. */
export interface ProtocolKind {
	readonly GraphQL: string;
	readonly gRPC: string;
}

/** The type that a value of these forms has in GraphQL and in gRPC. A value that may be null keeps its type. */
export function protocolKind(forms: readonly Form[]): ProtocolKind {
	const kinds = new Map(
		forms.filter((form) => !isNull(form)).map((form) => [kindOf(form).GraphQL, kindOf(form)]),
	);
	const [only] = kinds.values();
	const objects = forms.filter(({ type }) => type === 'object').length;
	return kinds.size === 1 && only !== undefined && objects < 2
		? only
		: { GraphQL: 'JSON', gRPC: 'Value' };
}

function isNull({ type, node }: Form): boolean {
	return type === 'null' || (type === 'constant' && node.const === null);
}

function kindOf({ type, node }: Form): ProtocolKind {
	const kind = type === 'constant' ? typeof node.const : type;
	switch (kind) {
		case 'string':
			return { GraphQL: 'String', gRPC: 'string' };
		case 'boolean':
			return { GraphQL: 'Boolean', gRPC: 'bool' };
		case 'integer': {
			const { minimum, exclusiveMinimum, maximum, exclusiveMaximum } = node;
			const least = Number(minimum ?? exclusiveMinimum ?? Number.NEGATIVE_INFINITY);
			const most = Number(maximum ?? exclusiveMaximum ?? Number.POSITIVE_INFINITY);
			const isSmall = least >= INT32_MIN && most <= INT32_MAX;
			// Both have the same encoding in gRPC.
			return { GraphQL: isSmall ? 'Int' : 'SafeInt', gRPC: 'int' };
		}
		case 'number':
			return { GraphQL: 'Float', gRPC: 'double' };
		case 'array':
			return { GraphQL: 'list', gRPC: 'repeated' };
		case 'object':
			if (node.properties !== undefined) return { GraphQL: 'object', gRPC: 'message' };
			return { GraphQL: 'JSON', gRPC: 'map' };
		default:
			return { GraphQL: 'JSON', gRPC: 'Value' };
	}
}
