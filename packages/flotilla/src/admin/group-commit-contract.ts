import { z } from 'zod';
import type { SharingObstacle } from '../host/database.ts';
import { type AdminContract, type AdminOperation, adminContract } from './contract.ts';
import { NoInput, objectOf } from './schemas.ts';

/** The admin operations for group commit on PostgreSQL. */
export const GroupCommitAdmin: AdminContract<{
	scope: 'service';
	queries: { obstacles: AdminOperation<NoInput, SharingObstacle> };
}> = adminContract('group-commit', {
	scope: 'service',
	queries: {
		obstacles: {
			description:
				'List what makes transactions run alone: in the schema, and in the statements that one instance has met under load.',
			input: NoInput,
			output: objectOf<SharingObstacle>({
				object: z.string(),
				reason: z.string(),
				remedy: z.string(),
			}),
		},
	},
});
