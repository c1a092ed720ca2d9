import { contract } from 'flotilla';

export const Pharmacy = contract('pharmacy', {
	version: 1,
	commands: { greet: { auth: 'public' }, fill: { auth: 'user' }, bill: {} },
});
