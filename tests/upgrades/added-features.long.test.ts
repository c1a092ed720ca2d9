import { replicated } from 'flotilla/replication';
import { freeAddresses } from '../../packages/flotilla/src/features/consensus/testing-group.ts';
import { testChangingFeatures } from './testing-releases.ts';

testChangingFeatures('replicated', async () => {
	const members = await freeAddresses(['a', 'b', 'c']);
	const transport = { token: 'a secret of the tests' };
	return Object.keys(members).map((member) => ({
		transport,
		databases: replicated({ member, members }),
	}));
});
