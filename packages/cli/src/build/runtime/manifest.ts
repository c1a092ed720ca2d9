/** The directory of a build that has all chunks. The version of the code leaves out node_modules. */
export const BUNDLE = 'node_modules/.bundle';

export const MANIFEST: string = `${BUNDLE}/manifest.json`;

/** Describes a build. All paths are relative to it. */
export interface Manifest {
	/** The modules that commands import by their path: the app and its configuration. */
	readonly entries: readonly {
		readonly source: string;
		readonly sha256: string;
		readonly chunk: string;
	}[];
	/** The files that the next build may replace. */
	readonly files: readonly string[];
}
