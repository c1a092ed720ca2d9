import type { Operation } from '../contract/compile-operations.ts';
import type { WireSchema } from '../contract/schema.ts';
import { errorText } from '../errors/error-text.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { type Administration, type Administrations, administer } from './administer.ts';
import { adminLimits } from './limits.ts';
import { type OperationDescription, OperationsAdmin } from './operations-contract.ts';

/** The `admin` member of a feature. */
export type AdminLoader = () => Administrations | Promise<Administrations>;

/** An admin operation of this process. */
export interface ServedOperation extends Pick<Operation, 'kind' | 'name'> {
	readonly timeoutMs: number;
	readonly administration: Administration;
	readonly input: WireSchema;
	readonly output: WireSchema;
	readonly described: OperationDescription;
}

/** The admin operations of the features of this process. A broken feature does not disable those of the others. */
export class Catalog {
	readonly #operations = new Map<string, ServedOperation>();
	#broken: FlotillaError | undefined;

	static async load(loaders: readonly AdminLoader[], telemetry: Telemetry): Promise<Catalog> {
		const catalog = new Catalog();
		for (const load of [() => catalog.#describing(), ...loaders]) {
			try {
				for (const one of [await load()].flat()) catalog.#add(one);
			} catch (cause) {
				const error = errorText(cause);
				telemetry.log('error', 'the admin operations of a feature failed to load', { error });
				const message = `The admin operations of a feature failed to load: ${error}`;
				catalog.#broken = new FlotillaError('FLOTILLA_SERVICE_INVALID', message, { cause });
			}
		}
		return catalog;
	}

	/**
	 * @param name `jobs/list`
	 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: it may belong to a feature that failed to load.
	 */
	find(name: string): ServedOperation | undefined {
		const operation = this.#operations.get(name);
		if (operation === undefined && this.#broken !== undefined) throw this.#broken;
		return operation;
	}

	#add(administration: Administration): void {
		if (administration?.['~flotilla'] !== 'administration') {
			throw new TypeError(
				"'admin' must return the result of administer() or administerServices().",
			);
		}
		const { name: contract, definition, operations } = administration.contract;
		if (this.#operations.values().some(({ described }) => described.contract === contract)) {
			throw new TypeError(`Two features have an admin contract named '${contract}'.`);
		}
		for (const { name, kind, description = '', ...schemas } of operations.values()) {
			// `adminContract` has required both.
			const [input, output] = [schemas.input as WireSchema, schemas.output as WireSchema];
			const { requiresService = false, timeoutMs = adminLimits.timeoutMs } =
				definition.queries?.[name] ?? definition.commands?.[name] ?? {};
			const described = {
				contract,
				name,
				description,
				kind,
				scope: definition.scope,
				requiresService,
				input: input.json,
				output: output.json,
			};
			const served = { administration, name, kind, timeoutMs, input, output, described };
			this.#operations.set(`${contract}/${name}`, served);
		}
	}

	#describing(): Administration {
		return administer(OperationsAdmin, {
			queries: {
				list: ({ contract }, page) => {
					const found = [...this.#operations.values()]
						.map(({ described }) => described)
						.filter((one) => one.contract === (contract ?? one.contract));
					if (found.length === 0 && this.#broken !== undefined) throw this.#broken;
					return page.slice(found, (one) => [one.contract, one.name]);
				},
			},
		});
	}
}
