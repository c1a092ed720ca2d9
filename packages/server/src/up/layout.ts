import { join } from 'node:path';
import type { OpenProject } from '../project/open-project.ts';
import { appDirOf } from '../serve/data-directory.ts';
import type { Planned } from './plan.ts';

/** The directories of a fleet on one machine. */
export interface FleetLayout {
	/** Contains the data directories of all processes. */
	readonly root: string;
	/** Has the SQLite databases. */
	readonly appDir: string;
	/** Has the telemetry. */
	readonly fleetDir: string;
	readonly dataOf: (planned: Pick<Planned, 'name'>) => string;
}

export function layoutOf({ project, settings, app }: OpenProject): FleetLayout {
	const { dataDir } = settings;
	const root = dataDir ?? join(project.directory, '.flotilla');
	return {
		root,
		appDir: appDirOf(app, settings),
		fleetDir: dataDir ?? join(root, `${app.name}.fleet`),
		dataOf: ({ name }) => join(root, dataDir === undefined ? `${app.name}-${name}` : name),
	};
}
