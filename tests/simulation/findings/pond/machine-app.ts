import { app, contract } from 'flotilla';
import { replicatedStateMachine } from 'flotilla/byzantine';

const Gate = contract('gate', { version: 1, commands: { open: {} } });
const gate = replicatedStateMachine(
	Gate,
	{ protocol: 'pbft', initial: {} },
	{ commands: { open() {} } },
);

export default app('pond', [gate]);
