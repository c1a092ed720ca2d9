// echo.mjs with mutual TLS.
import { credentials, ServerCredentials } from '@grpc/grpc-js';
import { certificatesOf } from '../../mesh/flotilla.ts';
import * as echo from './echo.mjs';

export async function serve(option) {
	const [authorities, own] = await certificatesOf('echo', option);
	return echo.serve(
		option,
		ServerCredentials.createSsl(authorities, [{ private_key: own, cert_chain: own }], true),
	);
}

export async function connect(port, option) {
	const [authorities, own] = await certificatesOf('gateway', option);
	return echo.connect(port, option, credentials.createSsl(authorities, own, own), {
		'grpc.ssl_target_name_override': 'echo.bench.internal',
	});
}
