import { FlotillaError } from '../errors/flotilla-error.ts';

/** Describes a built-in feature to a process that has not loaded it. */
export interface OptionalFeature {
	/** The feature's name, which is also its export. */
	readonly name: string;
	readonly entryPoint: string;
	/** The members that it adds. Using one without the feature is an error that names the import. */
	readonly environment?: readonly string[];
	readonly transaction?: readonly string[];
	readonly implementation?: readonly string[];
}

/** The built-in features that a service can list in `uses`. Users' own features need no entry. */
export const optionalFeatures: Readonly<
	Record<'bucket' | 'locks' | 'crdts' | 'sessions' | 'projections', OptionalFeature>
> = {
	locks: {
		name: 'locks',
		entryPoint: 'flotilla/locks',
		environment: ['lock'],
		transaction: ['fence'],
		implementation: ['elect'],
	},
	bucket: { name: 'bucket', entryPoint: 'flotilla/bucket', environment: ['bucket'] },
	crdts: { name: 'crdts', entryPoint: 'flotilla/crdt', environment: ['crdt'] },
	sessions: { name: 'sessions', entryPoint: 'flotilla/sessions', environment: ['sessions'] },
	projections: { name: 'projections', entryPoint: 'flotilla/projections' },
};

type Place = 'environment' | 'transaction' | 'implementation';

/** The members that optional features add in one place, each with its feature. */
export function optionalMembers(place: Place): ReadonlyMap<string, OptionalFeature> {
	return new Map(
		Object.values(optionalFeatures).flatMap((feature) =>
			(feature[place] ?? []).map((member) => [member, feature] as const),
		),
	);
}

/** The two lines that give a service the feature, as an instruction. */
export function howToUse({ name, entryPoint }: OptionalFeature): string {
	return `add \`import { ${name} } from '${entryPoint}'\`, and \`uses: [${name}]\` to the options of the service`;
}

/** The error for a service that uses a member without its feature. */
export function missingFeature(
	service: string,
	member: string,
	feature: OptionalFeature,
): FlotillaError {
	return new FlotillaError(
		'FLOTILLA_SERVICE_INVALID',
		`The service '${service}' uses \`${member}\` without its feature: ${howToUse(feature)}.`,
	);
}
