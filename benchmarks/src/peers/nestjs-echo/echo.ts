import 'reflect-metadata';
import { Controller, Module, StandardSchemaValidationPipe } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import {
	ClientProxyFactory,
	MessagePattern,
	type MicroserviceOptions,
	Payload,
	Transport,
} from '@nestjs/microservices';
import { firstValueFrom } from 'rxjs';
import type { MeasuredServer } from '../../load/measured-server.ts';
import { freePort } from '../../load/ports.ts';
import { Echo, type EchoClient, Message } from '../../remote-call/echo.ts';
import { PromptSocket } from '../nestjs-shop/peers.ts';

const host = '127.0.0.1';

@Controller()
class EchoController {
	constructor(private readonly echo: Echo) {}

	@MessagePattern('echo')
	respond(@Payload({ schema: Message }) message: Message): Message {
		return this.echo.respond(message);
	}
}

@Module({ controllers: [EchoController], providers: [Echo] })
class EchoServiceModule {}

/** NestJS with its TCP transport and its validation pipe. */
export async function serve(): Promise<MeasuredServer> {
	const port = await freePort();
	const app = await NestFactory.createMicroservice<MicroserviceOptions>(EchoServiceModule, {
		logger: false,
		transport: Transport.TCP,
		options: { host, port, socketClass: PromptSocket },
	});
	app.useGlobalPipes(new StandardSchemaValidationPipe());
	await app.listen();
	const echo = app.get(Echo);
	return { port, handlerRuns: () => echo.runs };
}

export async function connect(port: number): Promise<EchoClient> {
	const client = ClientProxyFactory.create({
		transport: Transport.TCP,
		options: { host, port, socketClass: PromptSocket },
	});
	await client.connect();
	return {
		echo: (message) => firstValueFrom(client.send<Message>('echo', message)),
		close: () => client.close(),
	};
}
