import { FlotillaError, isFlotillaError } from 'flotilla';

/** Adds to an error how to choose another port if this one is in use. */
export function adviseOn(port: number): (error: unknown) => never {
	return (error) => {
		if (!isFlotillaError(error, 'FLOTILLA_ADDRESS_IN_USE')) throw error;
		const script = process.env.npm_lifecycle_event;
		const command = script === undefined || script === 'npx' ? '' : `npm run ${script} -- `;
		const another = port < 65_535 ? port + 1 : 0;
		const message = `Another process uses port ${port}. To use another one: \`${command}--port ${another}\`, or FLOTILLA_PORT=${another}.`;
		throw new FlotillaError('FLOTILLA_ADDRESS_IN_USE', message, { cause: error });
	};
}
