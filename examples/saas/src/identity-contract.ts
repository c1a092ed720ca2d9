import { authCommands } from '@flotilla/better-auth/contract';
import { contract } from 'flotilla';
import { z } from 'zod';

export const Identity = contract('identity', {
	version: 1,
	commands: { ...authCommands },
	events: { signedUp: { data: z.object({ id: z.string() }), key: 'id' } },
});
