import { type Administration, administerServices } from '../admin/administer.ts';
import { GroupCommitAdmin } from '../admin/group-commit-contract.ts';
import type { Database } from '../host/database.ts';

/** Implements `GroupCommitAdmin`. @param databases By name of the service. */
export function administerGroupCommit(databases: ReadonlyMap<string, Database>): Administration {
	return administerServices(GroupCommitAdmin, databases, (database) => ({
		queries: {
			obstacles: async (_, page) => {
				const obstacles = (await database.sharingObstacles?.()) ?? [];
				return page.slice(obstacles, ({ object }) => [object]);
			},
		},
	}));
}
