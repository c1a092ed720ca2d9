import type { Command } from 'commander';

/** `flotilla route`: prints the way of a request through the gateway. */
export function addRoute(program: Command): void {
	program
		.command('route')
		.description('Prints the route, credentials, rates and target of a request; sends nothing')
		.argument('<METHOD>', 'the method, such as GET')
		.argument('<PATH>', 'the path, such as /v1/orders/1')
		.argument('[APP]', 'the folder of an app, or a module that exports one (default: the app here)')
		.option('--json', 'JSON: an object with route, auth, rates and targets')
		.addHelpText('after', EXAMPLES)
		.action(async (method: string, path: string, app: string | undefined, options) => {
			const { printRoute } = await import('./route.ts');
			// Timers or servers of the imported module must not keep the process alive.
			process.exit(await printRoute({ method: method.toUpperCase(), path }, app, options));
		});
}

const EXAMPLES = `
Examples:
  flotilla route GET /v1/orders/1
  flotilla route POST /erp/orders --json

Exit codes: 0 there is a route, 1 there is none, 2 there is no app`;
