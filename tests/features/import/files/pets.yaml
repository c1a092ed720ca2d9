openapi: 3.0.3
info: { title: Pets API, version: '7' }
servers: [{ url: 'https://pets.example/api/{version}', variables: { version: { default: v3 } } }]
security: [{ key: [] }]
paths:
  /pets:
    get:
      operationId: list-pets
      security: []
      parameters:
        - { name: 'page[size]', in: query, schema: { type: integer, default: 20, minimum: 0, exclusiveMinimum: true } }
        - { name: tag, in: query, schema: { type: array, items: { type: string } } }
        - { name: age, in: query, schema: { type: integer, default: old } }
        - { name: filter, in: query, style: deepObject, schema: { type: object } }
      responses:
        200:
          headers: { X-Total: { schema: { type: integer } } }
          content: { application/json: { schema: { type: array, items: { $ref: '#/components/schemas/Pet' } } } }
    post:
      operationId: add
      parameters: [{ name: Idempotency-Key, in: header, schema: { type: string } }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/Pet' } } } }
      responses: { 201: { content: { application/json: { schema: { $ref: '#/components/schemas/Pet' } } } } }
    head: { responses: { 200: {} } }
  /pets/{pet-id}:
    parameters: [{ name: pet-id, in: path, required: true, schema: { type: integer } }]
    patch:
      operationId: change
      summary: "'); throw 1; //"
      requestBody:
        content: { application/json: { schema: { properties: { sold: { type: boolean, default: false }, age: { type: integer, default: old } } } } }
      responses:
        204: {}
        404: { content: { application/json: { schema: { $ref: 'pets-error.yaml' } } } }
    put:
      operationId: upload
      requestBody: { content: { image/png: {} } }
      responses: { 204: {} }
  /token:
    post:
      operationId: token
      requestBody: { content: { application/x-www-form-urlencoded: { schema: { properties: { code: { type: string, pattern: "^a/\n?" } } } } } }
      responses: { 303: {} }
components:
  securitySchemes: { key: { type: apiKey, in: header, name: X-Key } }
  schemas:
    Pet:
      description: '*/ throw 1; /*'
      required: [id, name]
      properties:
        id: { type: integer, readOnly: true }
        name: { type: string }
        mother: { nullable: true, allOf: [{ $ref: '#/components/schemas/Pet' }] }
        toys: { type: array, uniqueItems: true, items: { type: string } }
      oneOf: [{ $ref: '#/components/schemas/Cat' }, { $ref: '#/components/schemas/Dog' }]
    Cat: { allOf: [{ $ref: '#/components/schemas/Pet' }, { properties: { lives: { type: integer } } }] }
    Dog: { allOf: [{ $ref: '#/components/schemas/Pet' }, { properties: { barks: { type: boolean } } }] }
