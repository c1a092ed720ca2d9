title: Reason
required: [reason]
properties: { reason: { type: string } }
