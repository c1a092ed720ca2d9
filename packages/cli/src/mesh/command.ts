import { addressOption } from '@flotilla/server/cli';
import { Argument, type Command, Option } from 'commander';

const DATA = ['--data <DIR>', 'the data folder of the control plane', '.flotilla/mesh'] as const;
const RUNNING = [
	'--data <DIR>',
	'the data directory of the control plane (default: .flotilla/mesh)',
] as const;
const FILE = ['[FILE]', 'the module that exports mesh({ ... }) by default', 'mesh.ts'] as const;
const APP = [
	'--app <APP>',
	'the module or folder with the contracts (default: the app here)',
] as const;

/** `flotilla mesh`: the control plane, its operators, and programs in other languages. */
export function addMesh(program: Command): void {
	const parent = program
		.command('mesh')
		.description('Identity, encryption and rules between services')
		.helpCommand(false);
	const add: Add = (name, description, example) =>
		parent
			.command(name)
			.description(description)
			.option('--json', 'JSON: an object in each line')
			.addHelpText('after', `\nExamples:\n  ${example}`);
	add(
		'serve',
		'Runs the authority and the control plane, and follows changes of FILE',
		'flotilla mesh serve mesh.ts --data /var/lib/mesh --listen 10.0.0.3:7401',
	)
		.argument(...FILE)
		.option(...APP)
		.option(...DATA)
		.option('--listen <HOST:PORT>', 'where processes reach it', '127.0.0.1:7401')
		.option(
			'--operations <HOST:PORT>',
			'the address for health, metrics and operators, who need FLOTILLA_ADMIN_TOKEN',
			'127.0.0.1:0',
		)
		.option('--certificate-seconds <SECONDS>', 'the life of certificates, 30 to 86400', '86400')
		.option(
			'--kubernetes <NAMESPACE>',
			'lets pods of this namespace join with their service accounts',
		)
		.action(async (file, options) => (await import('./policy-file.ts')).serve(file, options));
	addOperators(add);
	addPrograms(add);
	add(
		'export',
		'Prints the rules for another mesh',
		'flotilla mesh export istio mesh.ts | kubectl apply -f -',
	)
		.addArgument(new Argument('<MESH>').choices(['istio', 'linkerd', 'consul']))
		.argument(...FILE)
		.option(...APP)
		.option('--namespace <NAME>', 'the namespace of Kubernetes (default: the name of the app)')
		.action(async (to, file, options) =>
			(await import('./policy-file.ts')).exportTo(to, file, options),
		);
}

type Add = (name: string, description: string, example: string) => Command;

function addOperators(add: Add): void {
	const load = () => import('./operators.ts');
	add(
		'token',
		'Prints a token with which one process can join, within 10 minutes',
		'flotilla mesh token orders,products',
	)
		.argument('<SERVICES>', 'the services that it may run, or gateway')
		.addOption(addressOption())
		.option(...RUNNING)
		.action(async (services, options) => (await load()).token(services, options));
	add(
		'status',
		'Lists the processes, their certificates, and the calls between services',
		'flotilla mesh status',
	)
		.addOption(addressOption())
		.option(...RUNNING)
		.action(async (options) => (await load()).status(options));
	add('rotate', 'Begins to replace the authority, without a restart', 'flotilla mesh rotate')
		.addOption(addressOption())
		.option(...RUNNING)
		.action(async (options) => (await load()).rotate(options));
	add(
		'remove',
		'Takes a process out of the registry, and ends its renewals',
		'flotilla mesh remove orders-5f0c2a91be47',
	)
		.argument('<PROCESS>', 'its name in flotilla mesh status')
		.addOption(addressOption())
		.option(...RUNNING)
		.action(async (process, options) => (await load()).remove(process, options));
}

function addPrograms(add: Add): void {
	const load = () => import('./programs.ts');
	const joining = (command: Command): Command =>
		command
			.argument('<SERVICE>', 'the name of the program; its first start needs FLOTILLA_JOIN_TOKEN')
			.addOption(
				new Option('--mesh <URL>', 'the control plane')
					.env('FLOTILLA_MESH')
					.default('https://127.0.0.1:7401'),
			)
			.option('--out <DIR>', 'the folder for its certificates (default: .flotilla/mesh-SERVICE)')
			.option('--release <VERSION>', 'the release of the program, for split');
	joining(
		add(
			'join',
			'Starts an agent with certificates and xDS for a program, and prints its variables',
			'eval "$(flotilla mesh join recommendations --out /run/mesh)" && python3 main.py',
		),
	)
		.option(
			'--listen <HOST:PORT>',
			'where the program serves the protocol of the fleet, if it does',
		)
		.option('--foreground', 'runs the agent in this process, for supervisors')
		.action(async (service, options) => (await load()).join(service, options));
	joining(
		add(
			'proxy',
			'Speaks mutual TLS for a program that speaks plain HTTP',
			'flotilla mesh proxy recommendations --to 127.0.0.1:8000',
		),
	)
		.option('--to <HOST:PORT>', 'where the program listens, if it does')
		.option('--listen <HOST:PORT>', 'where the mesh reaches the proxy', '127.0.0.1:0')
		.option('--port <PORT>', 'the port of 127.0.0.1 for calls out', '7403')
		.action(async (service, options) => (await load()).proxy(service, options));
}
