import { compileSchema } from './compile-schema.ts';
import type { ContractDefinition, EventDefinition, Upcaster } from './definition.ts';
import { throwInvalidContract } from './invalid-contract.ts';
import { isMemberName, memberNameRule, rejectUnknownKeys } from './naming.ts';
import type { JsonSchema, WireSchema } from './schema.ts';
import { allowedTypes, knownFields } from './unknown-fields.ts';
import { upcastersOf } from './upcast.ts';

/** An event of a contract, validated and ready to be emitted, delivered and exported. */
export interface EventType {
	readonly name: string;
	/** The name of the contract, which is that of the emitting service. */
	readonly service: string;
	readonly version: number;
	/** `orders@1/placed`. */
	readonly address: string;
	readonly description?: string | undefined;
	readonly data: WireSchema;
	/** The field of the data that holds the ordering key. */
	readonly key: string;
	readonly reach: NonNullable<EventDefinition['reach']>;
	/** The functions of `from`, oldest first. */
	readonly upcasters: readonly Upcaster[];
	readonly unversioned?: number | undefined;
	readonly personal?: EventDefinition['personal'];
	readonly erases?: boolean;
	readonly allTenants?: boolean | undefined;
}

/** The type of an event in the log: one of the contract, or a private one of an aggregate, which has no `key`. */
export type LoggedType = Pick<
	EventType,
	'name' | 'address' | 'data' | 'upcasters' | 'unversioned' | 'personal' | 'erases' | 'allTenants'
> & { readonly key?: string };

/** Validates and compiles every event of a contract. */
export function compileEvents(
	service: string,
	definition: ContractDefinition,
): ReadonlyMap<string, EventType> {
	const events = new Map<string, EventType>();
	for (const [name, given] of Object.entries(definition.events ?? {})) {
		const { data, key, reach = 'durable' } = given;
		const address = `${service}@${definition.version}/${name}`;
		const reject = (reason: string): never =>
			throwInvalidContract(`The event ${address} is invalid: ${reason}.`);
		if (!isMemberName(name)) reject(`its name must be ${memberNameRule}`);
		rejectUnknownKeys(`The event ${address}`, given, [
			'description',
			'data',
			'key',
			'from',
			'unversioned',
			'reach',
			'personal',
			'erases',
			'allTenants',
		]);
		if (typeof (given.allTenants ?? false) !== 'boolean')
			reject('`allTenants` must be true or false');
		if (reach !== 'durable' && reach !== 'every instance') {
			reject(`its \`reach\` is '${reach}', but must be 'durable' or 'every instance'`);
		}
		const wire = compileSchema(address, 'data', data);
		if (!isRequiredText(wire.json, key)) {
			reject(`its \`key\` is '${key}', but must name a required string field of its data`);
		}
		events.set(name, {
			...given,
			name,
			service,
			version: definition.version,
			address,
			data: wire,
			reach,
			upcasters: upcastersOf(given),
		});
	}
	return events;
}

/** Whether an object schema requires a string in this field. */
export function isRequiredText(json: JsonSchema, name: string): boolean {
	const field = knownFields(json).get(name);
	if (field?.required !== true) return false;
	const types = allowedTypes(field.schemas, json);
	return types?.size === 1 && types.has('string');
}
