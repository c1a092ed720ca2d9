import { type Names, pascalCase } from '../names.ts';
import { type Definitions, keysIn, References, type SchemaNode } from '../schemas/schema-node.ts';
import { docComment } from './layout.ts';
import { type Side, typeSource } from './type-source.ts';
import { zodSource } from './zod-source.ts';

/** From this many named schemas on, it pays to convert each once for all operations. */
const LARGE_SCHEMA = 10;

/** The constants of a module for the definitions that its contracts use, each after those that it needs. */
export class Declarations {
	readonly #definitions: Definitions;
	readonly #references: References;
	readonly #identifiers = new Map<string, string>();
	/** The names of the input types of the definitions that contain themselves. */
	readonly #inputTypes = new Map<string, string>();
	readonly #begun = new Set<string>();
	readonly #sources = new Map<string, string>();

	constructor(definitions: Definitions, roots: readonly SchemaNode[], names: Names) {
		this.#definitions = definitions;
		this.#references = new References(definitions);
		const keys = keysIn(roots, definitions);
		for (const key of keys) {
			const withoutPackage = key.replace(/^(?:[a-z][\w-]*\.)+(?=[A-Z])/, '');
			this.#identifiers.set(key, names.take(pascalCase(withoutPackage), pascalCase(key)));
		}
		for (const [key, identifier] of this.#identifiers) {
			const isRecursive = this.#references.reachedFrom(this.#nodeOf(key)).has(key);
			if (isRecursive) this.#inputTypes.set(key, names.take(`${identifier}Input`));
		}
	}

	get sources(): readonly string[] {
		return [...this.#sources.values()];
	}

	/** Like `expressionOf`, for an input, an output or an error. */
	wholeOf(node: SchemaNode): string {
		const source = this.expressionOf(node);
		const named = [...this.#references.reachedFrom(node)].filter(
			(key) => this.#nodeOf(key).id !== undefined,
		);
		return named.length > LARGE_SCHEMA ? `largeSchema(${source})` : source;
	}

	/** Returns the expression for a schema, and declares the definitions in it. */
	expressionOf(node: SchemaNode): string {
		return zodSource(node, (key) => {
			if (!this.#begun.has(key)) this.#declare(key);
			const identifier = this.#identifiers.get(key) as string;
			return this.#sources.has(key) ? identifier : `z.lazy(() => ${identifier})`;
		});
	}

	#declare(key: string): void {
		this.#begun.add(key);
		const node = this.#nodeOf(key);
		const [name, input] = [this.#identifiers.get(key), this.#inputTypes.get(key)];
		const annotation = input === undefined ? '' : `: z.ZodType<${name}, ${input}>`;
		const constant = `${docComment(node)}export const ${name}${annotation} = ${this.expressionOf(node)};`;
		const types =
			input === undefined
				? []
				: [
						`export type ${name} = ${this.#typeOf(node, 'output')};`,
						`export type ${input} = ${this.#typeOf(node, 'input')};`,
					];
		this.#sources.set(key, [constant, ...types].join('\n'));
	}

	#typeOf(node: SchemaNode, side: Side): string {
		const type = typeSource(node, side, (key) => {
			const [name, input] = [this.#identifiers.get(key) as string, this.#inputTypes.get(key)];
			if (input === undefined) return `z.${side}<typeof ${name}>`;
			return side === 'input' ? input : name;
		});
		return side === 'input' && node.default !== undefined ? `${type} | undefined` : type;
	}

	#nodeOf(key: string): SchemaNode {
		return this.#definitions.get(key) as SchemaNode;
	}
}
