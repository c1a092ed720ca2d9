import {
	type ArgumentsHost,
	BadRequestException,
	Catch,
	type ExceptionFilter,
	Injectable,
	type PipeTransform,
	StandardSchemaValidationPipe,
} from '@nestjs/common';
import { BaseExceptionFilter } from '@nestjs/core';
import { RpcException } from '@nestjs/microservices';
import type { FastifyReply } from 'fastify';
import { type Observable, throwError } from 'rxjs';
import { Rejection } from '../peer-shop/rejection.ts';

/** Returns a rejection to the calling service. */
@Catch(Rejection)
export class RejectionToRpc implements ExceptionFilter {
	catch({ status, code, data }: Rejection): Observable<never> {
		return throwError(() => new RpcException({ status, code, data }).getError());
	}
}

/** Returns a rejection of any service to the client. */
@Catch(Rejection)
export class RejectionToHttp extends BaseExceptionFilter {
	override catch({ status, code, data }: Rejection, host: ArgumentsHost): void {
		const reply = host.switchToHttp().getResponse<FastifyReply>();
		void reply.status(status).type('application/problem+json').send({ status, code, data });
	}
}

/** Rejects input that does not match its schema, also between services. */
@Injectable()
export class RpcValidation extends StandardSchemaValidationPipe implements PipeTransform {
	constructor() {
		super({
			exceptionFactory: (issues) => {
				const messages = issues.map(({ message }) => message);
				return new Rejection(400, 'inputInvalid', { messages });
			},
		});
	}
}

export const httpValidation = new StandardSchemaValidationPipe({
	exceptionFactory: (issues) => new BadRequestException(issues.map(({ message }) => message)),
});
