import { flagName } from './flags.ts';
import { shardDatabases } from './options.ts';
import { schema } from './schema.ts';
import { shardOfVariable } from './shards.ts';
import { suggestKey, suggestVariable } from './suggestions.ts';
import { group, isObject, leavesOf, type Option, type ValueType } from './value-types.ts';

/** A value for a key, and where it comes from. */
export interface Assignment {
	/** `transport.listen` */
	readonly key: string;
	readonly value: unknown;
	/** For errors: `in flotilla.config.ts`, `from FLOTILLA_PORT`. */
	readonly source: string;
	/** The base of relative paths. */
	readonly directory: string;
}

type Origin = Pick<Assignment, 'source' | 'directory'>;
type Strings = Readonly<Record<string, string | undefined>>;

const root = group('Config', schema);
const leaves = leavesOf(schema);

/** Merges the sources of a configuration, and collects all their problems. These never quote a value, which may be secret. */
export class Merger {
	readonly problems: string[] = [];
	/** A later assignment replaces an earlier one. */
	readonly #assignments = new Map<string, Assignment>();
	/** The URLs from the environment, by number of the shard. */
	readonly #shardUrls = new Map<string, unknown>();

	addObject(values: unknown, origin: Origin): void {
		if (isObject(values)) this.#addGroup(root, values, [], origin);
		else this.problems.push(`The configuration ${origin.source} must be an object.`);
	}

	addEnvironment(environment: Strings, directory: string): void {
		for (const [key, option] of leaves) {
			const { variable } = option;
			if (variable === undefined) continue;
			this.#addString(key, option, environment[variable], {
				source: `from ${variable}`,
				directory,
			});
		}
		for (const [name, value] of Object.entries(environment)) {
			if (value === undefined) continue;
			const shard = shardOfVariable(name);
			if (shard !== undefined) {
				const [path, source] = [['shards', shard, 'databases'], `from ${name}`];
				this.#shardUrls.set(
					shard,
					this.#checked(value, shardDatabases, path, { source, directory }),
				);
				continue;
			}
			const meant = suggestVariable(name);
			if (meant === undefined) continue;
			this.problems.push(`The environment variable ${name} is unknown. Did you mean ${meant}?`);
		}
	}

	addFlags(flags: Strings, directory: string): void {
		const unknown = new Set(Object.keys(flags)).difference(new Set(['config']));
		for (const [key, option] of leaves) {
			if (option.flag === undefined) continue;
			const name = flagName(option.flag);
			const source = `from ${option.flag.split(' ')[0]}`;
			this.#addString(key, option, flags[name], { source, directory });
			unknown.delete(name);
		}
		for (const name of unknown) this.problems.push(`The flag '${name}' is unknown.`);
	}

	/** Validates the winning values, and returns them with absolute paths and the top-level defaults. */
	merge(): Readonly<Record<string, unknown>> {
		const merged: Record<string, unknown> = {};
		for (const [key, { type, default: fallback }] of Object.entries(schema)) {
			const value =
				type.options === undefined ? this.#valueOf(key, type) : this.#groupOf(key, type);
			if ((value ?? fallback) !== undefined) merged[key] = value ?? fallback;
		}
		for (const [shard, databases] of this.#shardUrls) {
			const shards = merged.shards as Readonly<Record<string, object>> | undefined;
			merged.shards = { ...shards, [shard]: { ...shards?.[shard], databases } };
		}
		return merged;
	}

	#addGroup(type: ValueType, values: object, path: readonly string[], origin: Origin): void {
		for (const [name, value] of Object.entries(values)) {
			const here = [...path, name];
			const own = type.typeAt?.(name);
			if (own === undefined) this.#reportUnknown(here, type, origin);
			else if (value === undefined) continue;
			else if (own.options === undefined) this.#assign({ key: here.join('.'), value, ...origin });
			else if (isObject(value)) this.#addGroup(own, value, here, origin);
			else this.#reportInvalid(here, own, origin);
		}
	}

	#addString(key: string, { type }: Option, text: string | undefined, origin: Origin): void {
		if (text === undefined) return;
		this.#assign({ key, value: type.parse ? type.parse(text) : text, ...origin });
	}

	#assign(assignment: Assignment): void {
		this.#assignments.set(assignment.key, assignment);
	}

	#valueOf(key: string, type: ValueType): unknown {
		const assignment = this.#assignments.get(key);
		return assignment && this.#checked(assignment.value, type, key.split('.'), assignment);
	}

	#groupOf(key: string, { options = {}, required = [] }: ValueType): object | undefined {
		const isSet = (name: string): boolean => this.#assignments.has(`${key}.${name}`);
		const set = Object.entries(options).filter(([name]) => isSet(name));
		if (set.length === 0) return undefined;
		for (const name of required.filter((one) => !isSet(one))) {
			this.problems.push(`'${key}.${name}' is missing: expected ${options[name]?.type.expected}.`);
		}
		return Object.fromEntries(
			set.map(([name, { type }]) => [name, this.#valueOf(`${key}.${name}`, type)]),
		);
	}

	#checked(value: unknown, type: ValueType, path: readonly string[], origin: Origin): unknown {
		if (!type.accepts(value)) return this.#reportInvalid(path, type, origin);
		if (typeof value === 'string') return type.resolve?.(value, origin.directory) ?? value;
		if (typeof value !== 'object' || value === null || type.typeAt === undefined) return value;
		const checkedAt = (key: string, item: unknown): unknown => {
			const own = type.typeAt?.(key);
			if (own === undefined) return this.#reportUnknown([...path, key], type, origin);
			return this.#checked(item, own, [...path, key], origin);
		};
		if (Array.isArray(value)) return Array.from(value, (item, at) => checkedAt(`${at}`, item));
		const given = new Map(Object.entries(value).filter(([, item]) => item !== undefined));
		const keys = new Set([...given.keys(), ...(type.required ?? [])]);
		return Object.fromEntries([...keys].map((key) => [key, checkedAt(key, given.get(key))]));
	}

	#reportUnknown(path: readonly string[], { keys = [] }: ValueType, { source }: Origin): undefined {
		const meant = suggestKey(path, keys);
		this.problems.push(`'${path.join('.')}' ${source} is unknown. Did you mean '${meant}'?`);
	}

	#reportInvalid(path: readonly string[], { expected }: ValueType, { source }: Origin): undefined {
		this.problems.push(`'${path.join('.')}' ${source}: expected ${expected}.`);
	}
}
