openapi: 3.0.3
info:
  title: Caisson
  version: v1
  description: >-
    The management API of a Caisson registry. To push and pull images, use the OCI distribution API under /v2.

    You can send any request to any node. A write returns once a quorum has stored it and this node has applied it, and
    X-Raft-Index contains its log index. Reads are linearizable, and their X-Raft-Index is the index of the state that
    they show. With `?consistency=stale`, a node returns its local state even without a quorum, and indicates this in
    X-Caisson-Consistency. X-Min-Raft-Index requires a state with at least that index.

    The path parameter `name` is a repository. Send all of its slashes either unchanged or as %2F.

    Responses in PEM, gzip or YAML also list application/octet-stream, so that generated clients return their bytes.

    Except for GET, HEAD and OPTIONS, browser requests from a page on another website are rejected with 403 CROSS_SITE.
    A body field that is unknown or has the wrong type is rejected with 400, and the error identifies the field.
    x-caisson-right is the permission that an operation requires. docs/reference/api.md explains the permissions.

    For a dry run, send the same request to /api/v1/dry-run/REST instead of /api/v1/REST. It requires the same
    permissions and changes nothing. It returns the error that the real request would get, or 200 with the DryRun
    schema. Operations that do not change the cluster's state, or that wait for gates or other servers, reject a dry run
    with 400 UNSUPPORTED.

    If you send the X-Raft-Index of an earlier read as `X-Settings-Seen: INDEX`, a change is rejected with 409
    SETTINGS_CHANGED if any setting has changed since that read.
servers:
  - url: /
security:
  - basic: []
tags:
  - {name: Logins, description: "Tokens, sessions, keys and single sign-on"}
  - {name: Users and rights, description: "Users, groups, robots and their permissions"}
  - {name: Identity providers, description: "Directories, issuers and trust rules"}
  - {name: Images, description: "Repositories, tags, images and charts"}
  - {name: Pipelines, description: "Pipeline documents, and changes that are waiting for approval"}
  - {name: Promotions, description: "Promotions, candidates, checks and holds"}
  - {name: Stages, description: Current and past content of stages}
  - {name: Remotes, description: "Pull-through caches, mirrors and virtual repositories"}
  - {name: Retention, description: "Rules for tags, expiry, restoring and garbage collection"}
  - {name: Storage, description: "Copies, quotas, caches and verification"}
  - {name: Transfers, description: "Backups, imports, exports and their signing keys"}
  - {name: Settings, description: "All settings at once, and read-only mode"}
  - {name: Cluster, description: "Nodes, certificates and drills"}
  - {name: Records, description: "The audit trail, events and recent activity"}
  - {name: Service, description: "The web UI, health checks, metrics and this API description"}
paths:
  /token:
    get:
      summary: Exchange a login for a registry token
      description: Without a login, the token is for listing public repositories and pulling from them
      operationId: getToken
      tags: [Logins]
      x-caisson-right: none
      parameters:
        - {name: scope, in: query, description: "Requested access, such as `repository:a/b:pull,push` or `registry:catalog:*`; may be repeated. Actions that the user may not perform are omitted", schema: {type: string}}
        - {name: offline_token, in: query, description: "`true`: the response also contains a refresh token", schema: {type: string}}
        - {name: service, in: query, description: Ignored, schema: {type: string}}
      responses:
        '200':
          description: "The token, valid for ten minutes on every node, as `Authorization: Bearer`"
          content:
            application/json:
              schema:
                type: object
                required: [token, access_token, expires_in, issued_at]
                properties:
                  token: {type: string}
                  access_token: {type: string}
                  expires_in: {type: integer}
                  issued_at: {type: string}
                  refresh_token: {type: string}
        '401': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Exchange a login for a registry token, with an OAuth 2 form
      description: >-
        The form (application/x-www-form-urlencoded) contains grant_type=password with username and password, or
        grant_type=refresh_token with refresh_token; also scope and access_type=offline, which asks for a refresh token.
      operationId: postToken
      tags: [Logins]
      x-caisson-right: none
      security: []
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /:
    get:
      summary: Get the web UI, or the response of /readyz
      description: >-
        Clients that accept text/html get the web UI. Other clients, such as load balancers that check only this path,
        get the node's readiness. OPTIONS is also supported.
      operationId: getRoot
      tags: [Service]
      x-caisson-right: none
      security: []
      responses:
        '200':
          description: The web UI, or "ready"
          content: {text/html: {schema: {type: string}}, text/plain: {schema: {type: string}}}
        '503': {$ref: '#/components/responses/Text'}
        default: {$ref: '#/components/responses/Errors'}
  /healthz:
    get:
      summary: Check that the process is alive
      operationId: getHealth
      tags: [Service]
      x-caisson-right: none
      security: []
      responses:
        '200': {$ref: '#/components/responses/Text'}
        default: {$ref: '#/components/responses/Errors'}
  /readyz:
    get:
      summary: Check that this node has a quorum and a working disk, has caught up, and is reachable by the other nodes
      operationId: getReadiness
      tags: [Service]
      x-caisson-right: none
      security: []
      parameters:
        - {name: safe, in: query, description: Also require that the node is a voter and has fetched the content that it missed, schema: {type: boolean}}
      responses:
        '200': {$ref: '#/components/responses/Text'}
        '400': {$ref: '#/components/responses/Text'}
        '503': {$ref: '#/components/responses/Text'}
        default: {$ref: '#/components/responses/Errors'}
  /ca.crt:
    get:
      summary: Download the certificate of the cluster's current CA
      description: Compare its fingerprint with the one in a node's log before you trust it.
      operationId: getCaCertificate
      tags: [Service]
      x-caisson-right: none
      security: []
      responses:
        '200':
          description: The certificate
          content:
            application/x-pem-file: {schema: {type: string}}
            application/octet-stream: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Errors'}
  /cli/{file}:
    get:
      summary: Download the static command line, or its checksum
      description: >-
        The files are in the node's cli_dir. x86_64 stands for amd64, and aarch64 for arm64, as `uname -m` prints them.
        The ETag of both the program and its checksum is the program's digest.
      operationId: getCommandLine
      tags: [Service]
      x-caisson-right: none
      security: []
      parameters:
        - name: file
          in: path
          required: true
          schema: {type: string, pattern: '^linux-(amd64|arm64|x86_64|aarch64)(\.sha256)?$'}
      responses:
        '200':
          description: The program, or a line in the format of sha256sum that calls it "caisson"
          content: {application/octet-stream: {schema: {type: string, format: binary}}, text/plain: {schema: {type: string}}}
        '304': {description: The program has the digest in If-None-Match}
        default: {$ref: '#/components/responses/Errors'}
  /manual/:
    get:
      summary: Open the manual, or ask whether the node has it
      description: A request that accepts HTML is redirected to the first page.
      operationId: getManual
      tags: [Service]
      x-caisson-right: none
      security: []
      responses:
        '200':
          description: Whether the manual is in the node's manual_dir
          content: {application/json: {schema: {type: object, required: [is_installed], properties: {is_installed: {type: boolean}}}}}
        '302': {description: The first page}
        default: {$ref: '#/components/responses/Errors'}
  /manual/{path}:
    get:
      summary: Read a file of the manual's site
      operationId: getManualFile
      tags: [Service]
      x-caisson-right: none
      security: []
      parameters:
        - {name: path, in: path, required: true, description: 'It may have slashes, as in docs/index.html', schema: {type: string}}
      responses:
        '200':
          description: The file
          content:
            '*/*': {schema: {type: string, format: binary}}
            application/octet-stream: {schema: {type: string, format: binary}}
        '304': {description: The file has the digest in If-None-Match}
        default: {$ref: '#/components/responses/Errors'}
  /.well-known/acme-challenge/{token}:
    get:
      summary: Respond to an ACME challenge for the registry's TLS certificate
      description: See RFC 8555, section 8.3. Every node returns the same response.
      operationId: getAcmeChallenge
      tags: [Cluster]
      x-caisson-right: none
      security: []
      parameters:
        - {name: token, in: path, required: true, schema: {type: string}}
      responses:
        '200':
          description: The token and the thumbprint of the account's key
          content: {application/octet-stream: {schema: {type: string}}}
        '404': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /metrics:
    get:
      summary: Get this node's metrics in Prometheus text format
      description: >-
        Works without a quorum. The full set requires `audit`. Other callers get the metrics about the node's own
        health, and `caisson_metrics_complete` is 0. Nodes with `metrics_login` refuse callers without a login.
      operationId: getMetrics
      tags: [Service]
      x-caisson-right: none
      security: []
      responses:
        '200': {$ref: '#/components/responses/Text'}
        '401': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/openapi.json:
    get:
      summary: Get this document
      operationId: getOpenapi
      tags: [Service]
      x-caisson-right: none
      security: []
      responses:
        '200':
          description: OpenAPI 3.0
          content: {application/json: {schema: {type: object, required: [openapi, paths]}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster:
    get:
      summary: Get the nodes, their roles and indexes, and whether the cluster can lose a node
      description: Works without a quorum.
      operationId: getCluster
      tags: [Cluster]
      x-caisson-right: login
      responses:
        '200':
          description: The cluster as seen by this node
          content: {application/json: {schema: {$ref: '#/components/schemas/Cluster'}}}
        '401': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/jobs:
    get:
      summary: List the background jobs of each node, with their last success and last error
      description: Collected from the memory of all nodes that respond.
      operationId: listClusterJobs
      tags: [Cluster]
      x-caisson-right: admin
      responses:
        '200':
          description: The jobs
          content:
            application/json:
              schema:
                type: object
                required: [nodes]
                properties:
                  nodes:
                    type: array
                    items:
                      type: object
                      required: [name, jobs]
                      properties:
                        name: {type: string}
                        jobs:
                          type: array
                          items:
                            type: object
                            required: [name, state, since, last_success, last_error_time, last_error, effect]
                            properties:
                              name: {type: string}
                              state: {type: string, enum: [ok, not_leader, failing, stuck]}
                              since: {type: string, format: date-time, nullable: true, description: When it began to fail or to wait}
                              last_success: {type: string, format: date-time, nullable: true}
                              last_error_time: {type: string, format: date-time, nullable: true}
                              last_error: {type: string, nullable: true}
                              effect: {type: string, description: What happens while the job fails}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/leader:
    post:
      summary: Transfer leadership to another member
      description: >-
        A dry run checks that there is a leader and that the member may lead, but not that the member is reachable and
        healthy. In its result, the new leader is null if the request names no member.
      operationId: transferLeader
      tags: [Cluster]
      x-caisson-right: admin
      requestBody:
        content: {application/json: {schema: {type: object, properties: {member: {type: string}}}}}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/proof:
    get:
      summary: Prove that this node belongs to the cluster that issued a key, before the client sends the key
      operationId: getMemberProof
      tags: [Cluster]
      x-caisson-right: none
      security: []
      parameters:
        - {name: key, in: query, required: true, description: The first 8 bytes of the key's SHA-256, schema: {type: string, pattern: '^[0-9a-f]{16}$'}}
        - {name: nonce, in: query, required: true, description: 32 random bytes, schema: {type: string, pattern: '^[0-9a-f]{64}$'}}
      responses:
        '200':
          description: The addresses for clients, and an HMAC of them and the nonce
          content:
            application/json:
              schema:
                type: object
                required: [address, members, proof]
                properties:
                  address: {type: string}
                  members: {type: array, items: {type: string}}
                  proof: {type: string}
                  cluster: {type: string, description: The cluster's id.}
                  cluster_proof: {type: string, description: A second HMAC that also covers the cluster's id}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/ca:
    get:
      summary: List the current CA for connections between nodes, and former CAs that are still trusted
      operationId: listCas
      tags: [Cluster]
      x-caisson-right: audit
      responses:
        '200':
          description: The newest first
          content:
            application/json:
              schema:
                type: object
                required: [authorities]
                properties:
                  rotates_keys: {type: boolean, description: "Always true, because a new CA also replaces the keys for sessions, tokens and stored secrets"}
                  has_former_keys: {type: boolean, description: "Such keys were replaced, and are trusted until the former CAs are forgotten"}
                  authorities:
                    type: array
                    items:
                      type: object
                      required: [id, state, ends, replaced, nodes]
                      properties:
                        id: {type: string}
                        state: {type: string, enum: [present, former]}
                        ends: {type: string, format: date-time}
                        replaced: {type: string, format: date-time, nullable: true}
                        nodes: {type: array, items: {type: string}, description: The nodes that have a certificate from this CA}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Replace the CA for connections between nodes
      description: >-
        Nodes automatically get certificates from the new CA within seconds. The former CA remains trusted for nodes
        that are down. The keys for sessions, tokens and stored secrets are replaced too. What
        the former keys issued remains valid until the former CAs are forgotten.
      operationId: replaceCa
      tags: [Cluster]
      x-caisson-right: admin
      responses:
        '201':
          description: Replaced
          content:
            application/json:
              schema:
                type: object
                required: [ends]
                properties: {ends: {type: string, description: Time at which the new CA expires}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/ca/former:
    delete:
      summary: Stop trusting former CAs
      description: >-
        Rejected with 409 while any node has a certificate from a former CA. This also ends the
        join tokens from before the last replacement, and the sessions and tokens of the keys that were replaced.
      operationId: forgetFormerCas
      tags: [Cluster]
      x-caisson-right: admin
      parameters:
        - {name: force, in: query, description: Proceed even if a node has such a certificate. That node must join again, schema: {type: boolean}}
      responses:
        '204': {description: Only the current CA is trusted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/members/{member}:
    patch:
      summary: Change the zone, weight or vote of a node
      description: >-
        A field that is absent keeps its value. Returns 409 if the voting nodes would have no
        quorum, and 403 if a witness or the last voting node would lose its vote. The node's `role` in /api/v1/cluster
        follows a change of its vote, usually within seconds. Content moves in the background.
      operationId: updateMember
      tags: [Cluster]
      x-caisson-right: admin
      parameters:
        - {name: member, in: path, required: true, description: A name or an id, schema: {type: string}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                zone: {type: string, nullable: true, maxLength: 63, description: An empty text or null removes the zone}
                weight: {type: integer, minimum: 1, maximum: 100}
                votes: {type: boolean}
      responses:
        '200':
          description: The node's settings, and what follows from the change
          content:
            application/json:
              schema:
                type: object
                required: [id, name, weight, votes, moves, warnings]
                properties:
                  id: {type: string}
                  name: {type: string}
                  zone: {type: string, description: Absent if the node has no zone}
                  weight: {type: integer}
                  votes: {type: boolean}
                  moves:
                    type: object
                    description: An estimate of the copies that nodes must fetch because of the change, and their size
                    required: [copies, bytes]
                    properties:
                      copies: {type: integer}
                      bytes: {type: integer}
                  warnings: {type: array, items: {type: string}, description: Weaknesses of the new layout}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a node permanently
      description: >-
        Rejected with 409 if the remaining nodes would have no quorum, if content would be lost, or if another node was
        removed in the meantime. The response is sent after recent pushes have been copied and the other copies of the
        node's content have been read, which can take minutes.
      operationId: removeMember
      tags: [Cluster]
      x-caisson-right: admin
      parameters:
        - {name: member, in: path, required: true, description: A name or an id, schema: {type: string}}
        - {name: lose_data, in: query, description: Remove it even if it has the only copy of some blobs, schema: {type: boolean}}
      responses:
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/bucket:
    get:
      summary: Show the bucket
      operationId: getBucket
      tags: [Storage]
      x-caisson-right: audit
      responses:
        '200':
          description: The bucket's settings and state. Returns 404 if the cluster has no bucket
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Bucket'}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create the bucket, or replace its settings
      description: >-
        Writes owner.json at a new location. Returns 409 if that file identifies another cluster, and 502 if the bucket
        fails. To change the location while objects exist, you need `force`, and the bucket must be read-only
      operationId: putBucket
      tags: [Storage]
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/unset'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/BucketSettings'}
      responses:
        '200':
          description: The bucket
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Bucket'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Stop using the bucket
      operationId: deleteBucket
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: force, in: query, description: Proceed even if content depends on the bucket, schema: {type: boolean}}
      responses:
        '204': {description: Nothing in the bucket was deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/bucket/test:
    post:
      summary: Test every kind of bucket request from one node
      operationId: testBucket
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: node, in: query, description: "A name or an id; default: the node that responds", schema: {type: string}}
      requestBody:
        description: Settings to test instead of the current ones. The test then uses a 5 MiB part instead of 64 MiB
        content:
          application/json:
            schema: {$ref: '#/components/schemas/BucketSettings'}
      responses:
        '200':
          description: The result, even if the test failed
          content:
            application/json:
              schema:
                type: object
                required: [node, error, owner, wrote, warnings]
                properties:
                  node: {type: string}
                  error: {type: string, nullable: true}
                  owner: {type: string, enum: [this, other, none, unknown], description: The cluster that owner.json names}
                  wrote: {type: boolean, description: Not tested if the bucket is read-only or belongs to another cluster}
                  warnings: {type: array, items: {type: string}}
                  unchecked: {type: array, items: {type: string, enum: [versioning, lifecycle, adopted, lists]}, description: What the test could not check. A warning gives the reason}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/bucket/verify:
    get:
      summary: Show the leader's latest verify, prune or take-over run
      operationId: getBucketRun
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: id, in: query, description: Return 404 unless the latest run is this one, schema: {type: string}}
      responses:
        '200':
          description: The progress of the run
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BucketRun'}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Compare the bucket with the metadata
      description: With `bucket`, only report whether that copy has all objects
      operationId: verifyBucket
      tags: [Storage]
      x-caisson-right: admin
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                content: {type: boolean, description: 'Read every object, and check its digest'}
                report_only: {type: boolean, description: Do not record any object as lost or found}
                bucket: {$ref: '#/components/schemas/BucketSettings'}
      responses:
        '202':
          description: The run has started on the leader. Returns 409 while another run is in progress
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BucketRun'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/bucket/prune:
    post:
      summary: Verify the bucket and delete unknown objects
      operationId: pruneBucket
      tags: [Storage]
      x-caisson-right: admin
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                other_clusters: {type: boolean, description: Also delete unknown objects that another cluster wrote}
      responses:
        '202':
          description: The run has started on the leader. Returns 409 while another run is in progress
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BucketRun'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/bucket/adopt:
    post:
      summary: Link a layer that another registry keeps in the bucket
      description: >-
        Looks for the layer under adopt_prefix and compares its size, without reading it. 404 means that you must push
        the layer
      operationId: adoptLayer
      tags: [Storage]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repository, digest, size]
              properties:
                repository: {type: string}
                digest: {type: string}
                size: {type: integer, description: In bytes}
      responses:
        '204': {description: The layer is in the repository}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/bucket/take-over:
    post:
      summary: Make this cluster the owner of the bucket
      description: Rewrites owner.json, waits two minutes, and verifies
      operationId: takeBucketOver
      tags: [Storage]
      x-caisson-right: admin
      responses:
        '202':
          description: The run has started on the leader. Returns 409 while another run is in progress
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BucketRun'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scrub:
    get:
      summary: Get the progress and results of this node's scrub
      operationId: getScrub
      tags: [Storage]
      x-caisson-right: admin
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Start a scrub, which reads and checks all blobs on this node
      operationId: startScrub
      tags: [Storage]
      x-caisson-right: admin
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                bytes_per_second: {$ref: '#/components/schemas/Size'}
      responses:
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scrub/{node}:
    parameters:
      - {name: node, in: path, required: true, schema: {type: string}, description: Its name or id}
    get:
      summary: Get the progress and results of a node's scrub
      operationId: getScrubOfNode
      tags: [Storage]
      x-caisson-right: admin
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Start a scrub on a node
      operationId: startScrubOfNode
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: bytes_per_second, in: query, schema: {type: integer, minimum: 0}, description: '0: no limit'}
      responses:
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/blobs/{digest}:
    parameters:
      - {name: digest, in: path, required: true, schema: {type: string}}
    get:
      summary: Get a blob's size and state, the nodes that store it, and what uses it
      operationId: getBlob
      tags: [Storage]
      x-caisson-right: admin
      responses:
        '200':
          description: The blob's record in the replicated state
          content:
            application/json:
              schema:
                type: object
                required: [digest, size, state, is_complete, copies, holders, missing, used_by]
                properties:
                  state: {type: string, enum: [replicated, moving, under-replicated, lost]}
                  is_complete: {type: boolean, description: Every designated node has a copy}
                  copies: {type: integer, description: Number of nodes that should have a copy}
                  holders:
                    type: array
                    items:
                      type: object
                      required: [id, name, belongs, proven]
                      properties:
                        belongs: {type: boolean, description: The node should have a copy; otherwise its copy is removed later}
                        proven: {type: string, nullable: true, description: Time of the node's last proof of its copy}
                  missing: {type: array, items: {type: object}, description: Nodes that lack their copy}
                  object:
                    type: object
                    description: The blob's copy in the bucket. Absent if it has no such copy and needs none
                    required: [state]
                    properties:
                      state: {type: string, enum: [waiting, stored, lost, unreadable]}
                      key: {type: string}
                      cause: {type: string, enum: [archived, refused, failing], description: Why it is unreadable}
                      reason: {type: string, description: The bucket's status and error code}
                      since: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/lost:
    get:
      summary: List images with content that no node has
      description: Uses this node's local state, so it works even without a quorum.
      operationId: getLost
      tags: [Storage]
      x-caisson-right: admin
      responses:
        '200':
          description: At most 1,000 images; push them again
          content:
            application/json:
              schema:
                type: object
                required: [blobs, images, is_complete]
                properties:
                  blobs: {type: integer, description: Number of blobs and manifests without a copy}
                  images:
                    type: array
                    items:
                      type: object
                      required: [repository, digest, tags, missing]
                      properties:
                        repository: {type: string}
                        digest: {type: string}
                        tags: {type: array, items: {type: string}, description: Its tags or else those of its index}
                        missing: {type: array, items: {type: string}, description: Digests of the content without a copy}
                  receipts:
                    type: array
                    description: >-
                      The receipts that refer to lost scan findings, each with one image that had these findings
                    items:
                      type: object
                      required: [promotion, findings, repository, digest]
                      properties:
                        promotion: {type: string}
                        findings: {type: string, description: The digest of the lost blob}
                        repository: {type: string}
                        digest: {type: string}
                  is_complete: {type: boolean, description: No image or receipt was omitted}
                  unreadable:
                    type: array
                    description: The first 100 objects that the bucket does not return
                    items:
                      type: object
                      required: [state, key, cause, reason, since]
                      properties:
                        state: {type: string, enum: [unreadable]}
                        key: {type: string}
                        cause: {type: string, enum: [archived, refused, failing]}
                        reason: {type: string, description: The bucket's status and error code}
                        since: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/lost/blobs:
    get:
      summary: List the blobs and manifests that are on no node and not in the bucket
      description: In the order of digests, without the content of caches. A page may be empty before the end.
      operationId: listLostBlobs
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: n, in: query, description: Maximum number of items per page, schema: {type: integer, minimum: 1, maximum: 10000}}
        - {name: last, in: query, description: The `last` field of the previous page, schema: {type: string}}
      responses:
        '200':
          description: One page
          content:
            application/json:
              schema:
                type: object
                required: [blobs, last]
                properties:
                  blobs:
                    type: array
                    items:
                      type: object
                      required: [digest, size]
                      properties:
                        digest: {type: string}
                        size: {type: integer}
                  last: {type: string, nullable: true, description: Where the next page begins; null at the end}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/lost/blobs/{digest}:
    parameters: [{name: digest, in: path, required: true, schema: {type: string}}]
    delete:
      summary: Accept the loss of scan findings that a receipt refers to
      description: Returns 409 if the blob is not lost, or if it is in a repository
      operationId: forgetLostBlob
      tags: [Storage]
      x-caisson-right: admin
      responses:
        '204': {description: The blob is no longer reported as lost}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/lost/claim/{node}:
    parameters: [{name: node, in: path, required: true, description: A name or an id, schema: {type: string}}]
    post:
      summary: Have a node report the files that it lacks, and its files of content that counts as lost
      operationId: claimLostFiles
      tags: [Storage]
      x-caisson-right: admin
      responses:
        '200':
          description: The files are recorded
          content:
            application/json:
              schema:
                type: object
                required: [claimed]
                properties:
                  claimed: {type: integer, description: The number of files that it found}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/lost/tags:
    get:
      summary: List the tags whose content no running node has
      description: The list includes images that are nested too deeply or are too large to be checked.
      operationId: listLostTags
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: without_bucket, in: query, description: Also list the tags that depend on the bucket, schema: {type: boolean}}
      responses:
        '200':
          description: The first 10,000 of these tags
          content:
            application/json:
              schema:
                type: object
                required: [tags, count]
                properties:
                  count: {type: integer, description: The number of all such tags}
                  tags:
                    type: array
                    items:
                      type: object
                      properties:
                        repository: {type: string}
                        tag: {type: string}
                        digest: {type: string}
                        whole_digest: {type: string, nullable: true, description: "The newest image in the tag's history that is whole"}
                        is_promoted: {type: boolean, description: A promotion set the tag}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/lost/search/{node}:
    parameters: [{name: node, in: path, required: true, description: A name or an id, schema: {type: string}}]
    post:
      summary: Have a node check one page of its content for missing files
      description: >-
        The node does not read the files. It reports missing files to the cluster in the background, so repeat a page
        until `missing` is 0
      operationId: searchLostFiles
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: last, in: query, description: The `last` field of the previous page, schema: {type: string}}
      responses:
        '200':
          description: The result for this page
          content:
            application/json:
              schema:
                type: object
                required: [missing, last]
                properties:
                  missing: {type: integer, description: Files that are missing although the cluster expects this node to have them}
                  last: {type: string, nullable: true, description: Where the next page begins; null at the end}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/blobs/{digest}/repair:
    parameters: [{name: digest, in: path, required: true, schema: {type: string}}]
    post:
      summary: Upload a lost blob or manifest again
      description: >-
        This links no content and changes no tag, so write rules and quotas do not apply. Content-Length must be the
        size of the content. Returns 404 for content that the cluster does not know
      operationId: repairBlob
      tags: [Storage]
      x-caisson-right: admin
      requestBody:
        required: true
        content: {application/octet-stream: {schema: {type: string, format: binary}}}
      responses:
        '204': {description: The content has as many durable copies as a push needs}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/settings:
    get:
      summary: Get the number of copies for the cluster and for repository patterns
      operationId: getSettings
      tags: [Storage]
      x-caisson-right: login
      responses:
        '200':
          description: The current settings
          content:
            application/json:
              schema:
                type: object
                required: [copies, write_quorum, members, repositories]
                properties:
                  is_complete: {type: boolean, description: False if checking your permissions for some patterns would take too long}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Set copies, write_quorum and store for the cluster or a repository pattern
      operationId: putSettings
      tags: [Storage]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                copies: {type: integer, description: Number of nodes that store each blob}
                write_quorum: {type: integer, description: Durable copies that a push waits for}
                store: {type: string, enum: [disk, both, bucket], description: Where content is stored. Responses omit the value disk}
                repositories: {type: string, description: 'A pattern such as scratch/**; default: the whole cluster'}
                force: {type: boolean, description: 'Accept a write quorum above the number of nodes that are up, or a store for which the disks are too small'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete the setting of a pattern
      operationId: deleteSettings
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: repositories, in: query, required: true, schema: {type: string}}
      responses:
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/gc:
    get:
      summary: Get the leader's garbage collection state, with settings, results and expired leases
      operationId: getGc
      tags: [Retention]
      x-caisson-right: audit
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Start garbage collection now
      operationId: startGc
      tags: [Retention]
      x-caisson-right: admin
      responses:
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/gc/release:
    post:
      summary: End the time in which deleted images can be restored
      description: >-
        The next garbage collection removes their content, except for what running pushes have uploaded or found.
        `unknown_nodes` is the number of nodes that could not name all such content.
        Removing an image leaves layers that wait in turn, so repeat the request until the preview shows neither
        `deleted` nor `undo`.
      operationId: releaseGc
      tags: [Retention]
      x-caisson-right: admin
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/gc/preview:
    get:
      summary: List the content that garbage collection would remove now, and its size
      description: >-
        `waiting.reasons` has `bytes` and `until` for each reason why unused content is not yet due: `deleted`, `undo`,
        `push`, `pull`, `untagged`, `restored` and `backup`. `until` is null if the wait has no end.
      operationId: previewGc
      tags: [Retention]
      x-caisson-right: admin
      parameters:
        - {name: untagged, in: query, schema: {type: string}, description: 'Preview this time limit for untagged images: a duration such as 30d, forever, or unset. With unused, the images that `caisson gc run --now --untagged` deletes are due'}
        - {name: repositories, in: query, schema: {type: string}, description: The pattern that untagged applies to}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/gc/why/{digest}:
    parameters:
      - {name: digest, in: path, required: true, schema: {type: string}}
    get:
      summary: Explain why content is kept, and until when, for each repository that has it
      operationId: whyGc
      tags: [Retention]
      x-caisson-right: admin
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/gc/settings:
    put:
      summary: Set the lease period, or how long untagged manifests or the history are kept
      operationId: putGcSettings
      tags: [Retention]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                lease: {type: string, description: 'Lease period for the whole cluster, such as 1h'}
                untagged: {type: string, description: 'Such as 30d, or forever; at least one lease period'}
                repositories: {type: string, description: The pattern that untagged applies to}
                force: {type: boolean, description: Accept less than 10 minutes}
                audit: {type: string, description: 'How long audit entries are kept: 30d or more, or forever'}
                tag_history: {type: string, description: "How long the history of tags is kept after their images are deleted. 30d or more, or forever"}
                promotions: {type: string, description: "How long finished promotions are kept after their images are deleted. 30d or more, or forever"}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '202': {$ref: '#/components/responses/Waiting'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Reset how long untagged manifests are kept, for a pattern or the cluster
      operationId: deleteGcSettings
      tags: [Retention]
      x-caisson-right: admin
      parameters:
        - {name: repositories, in: query, schema: {type: string}}
      responses:
        '202': {$ref: '#/components/responses/Waiting'}
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/leases:
    get:
      summary: List leases on running images
      operationId: getLeases
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/pageSize'}
        - {$ref: '#/components/parameters/pageAfter'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Take a lease that keeps a running image and all its content
      operationId: putLease
      tags: [Images]
      x-caisson-right: lease
      parameters:
        - name: finishes
          in: query
          schema: {type: boolean}
          description: >-
            With sync, the client will report the end of a complete sync to /api/v1/lease-syncs. The response then has
            `started_ms`, unless the cluster still lets synced leases expire
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repository, holder]
              properties:
                repository: {type: string}
                digest: {type: string}
                holder: {type: string, description: 'The place where the image runs, such as cluster/prod-eu'}
                for: {type: string, description: 'Such as 7d; default: until the lease is deleted'}
                sync:
                  type: boolean
                  description: >-
                    Write only if the lease is missing, or less than half of `for` remains. The digest can be that of a
                    config. The response's `result` is taken, renewed, unchanged, or uncached for a remote's image that
                    is not cached. The lease stays past its end until its holder has synced without it
                tag: {type: string, description: "With sync, instead of digest"}
                preview: {type: boolean, description: "With sync, return the result without changing anything"}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Release a lease
      operationId: deleteLease
      tags: [Images]
      x-caisson-right: push
      parameters:
        - {name: repository, in: query, required: true, schema: {type: string}}
        - {name: digest, in: query, required: true, schema: {type: string}}
        - {name: holder, in: query, required: true, schema: {type: string}}
      responses:
        '204': {description: The lease was released}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/lease-syncs:
    post:
      summary: Report a complete sync, which ends the caller's synced leases whose time was over when it started
      operationId: finishLeaseSync
      tags: [Images]
      x-caisson-right: lease
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [holder, started_ms]
              properties:
                holder: {type: string}
                started_ms: {type: integer, description: From the response for the first lease of this sync}
      responses:
        '204': {description: The sync was recorded}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/lease-holders:
    get:
      summary: List the holders that sync their leases
      operationId: listLeaseHolders
      tags: [Images]
      x-caisson-right: admin
      responses:
        '200':
          description: All holders
          content:
            application/json:
              schema:
                type: object
                required: [holders]
                properties:
                  holders:
                    type: array
                    items:
                      type: object
                      required: [holder, account, last_sync, silent]
                      properties:
                        holder: {type: string}
                        account: {type: string}
                        last_sync: {type: string, format: date-time, description: 'Its last complete sync, or else its first lease'}
                        silent: {type: boolean, description: It has completed no sync for the lifetime of its leases}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a holder with its synced leases
      operationId: deleteLeaseHolder
      tags: [Images]
      x-caisson-right: admin
      parameters:
        - {name: holder, in: query, required: true, schema: {type: string}}
        - {name: account, in: query, schema: {type: string}, description: Required if several accounts use the holder's name}
      responses:
        '204': {description: The holder was removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/retention:
    get:
      summary: List the retention rules
      operationId: listRetention
      tags: [Retention]
      x-caisson-right: review
      responses:
        '200':
          description: All rules
          content:
            application/json:
              schema:
                type: object
                required: [retention]
                properties: {retention: {type: array, items: {$ref: '#/components/schemas/Retention'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/retention/{retention}:
    parameters: [{$ref: '#/components/parameters/retention'}]
    get:
      summary: Get a retention rule
      operationId: getRetention
      tags: [Retention]
      x-caisson-right: review
      responses:
        '200': {description: The rule, content: {application/json: {schema: {$ref: '#/components/schemas/Retention'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create or replace a retention rule
      operationId: putRetention
      tags: [Retention]
      x-caisson-right: owner
      parameters: [{$ref: '#/components/parameters/unset'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/RetentionPut'}}}}
      responses:
        '200':
          description: The rule, and how many tags it removes now
          content:
            application/json:
              schema:
                type: object
                required: [retention, removes]
                properties:
                  retention: {type: string}
                  removes: {type: integer}
                  unranked: {$ref: '#/components/schemas/Unranked'}
        '202': {$ref: '#/components/responses/Waiting'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a retention rule
      operationId: deleteRetention
      tags: [Retention]
      x-caisson-right: owner
      responses:
        '202': {$ref: '#/components/responses/Waiting'}
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/retention-preview:
    get:
      summary: List the tags that retention rules would remove now
      operationId: previewRetention
      tags: [Retention]
      x-caisson-right: review
      parameters:
        - {name: retention, in: query, schema: {type: string}, description: Only tags that this rule removes}
        - {name: without, in: query, schema: {type: string}, description: "In this rule's repositories, as if it were deleted"}
        - {name: n, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 10000}}
        - {name: last, in: query, schema: {type: string}, description: The value from the previous page}
      responses:
        '200': {description: A page, content: {application/json: {schema: {$ref: '#/components/schemas/RetentionPreview'}}}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Preview the tags that retention would remove with this rule
      description: Covers the repositories of this rule and of the rule that it replaces.
      operationId: previewRetentionRule
      tags: [Retention]
      x-caisson-right: review
      parameters:
        - {name: retention, in: query, schema: {type: string}, description: Only tags that this rule removes}
        - {name: n, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 10000}}
        - {name: last, in: query, schema: {type: string}, description: The value from the previous page}
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/RetentionPut'}}}}
      responses:
        '200': {description: A page, content: {application/json: {schema: {$ref: '#/components/schemas/RetentionPreview'}}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/retention-preview/batch:
    post:
      summary: Preview changes of many retention rules
      operationId: previewRetentionRules
      tags: [Retention]
      x-caisson-right: review
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [retention]
              properties:
                retention: {type: array, maxItems: 500, items: {$ref: '#/components/schemas/RetentionPut'}}
                deleted: {type: array, maxItems: 500, items: {type: string}, description: The names of rules to delete}
                together: {type: boolean, default: false, description: 'Whether all these changes are made, or each one alone'}
      responses:
        '200':
          description: One preview for each rule, in the order of the request, with the deleted ones last
          content:
            application/json:
              schema:
                type: object
                required: [previews]
                properties:
                  previews:
                    type: array
                    items:
                      type: object
                      nullable: true
                      description: Null if the registry's state refuses the rule, for example because it has no such stage. A preview of that rule alone gives the reason.
                      required: [tags, remove]
                      properties:
                        tags: {type: integer, description: The number of tags that all rules together would remove from its repositories}
                        remove:
                          type: array
                          description: The first 10 of these tags
                          items:
                            type: object
                            required: [repository, tag, retention]
                            properties:
                              repository: {type: string}
                              tag: {type: string}
                              retention: {type: string}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/retention-runs:
    get:
      summary: Get the leader's last finished retention run
      operationId: getRetentionRuns
      tags: [Retention]
      x-caisson-right: admin
      responses:
        '200':
          description: The last run that checked everything
          content:
            application/json:
              schema:
                type: object
                required: [done, removed]
                properties: {done: {type: integer}, removed: {type: integer, description: 'Tags, since the leader was started'}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Apply the retention rules now, without waiting for the next run
      operationId: startRetentionRun
      tags: [Retention]
      x-caisson-right: admin
      responses:
        '202':
          description: The number of the run. The run has finished once "done" reaches this number
          content: {application/json: {schema: {type: object, required: [run], properties: {run: {type: integer}}}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/retention-why:
    get:
      summary: Explain which rule keeps or removes a tag, and when
      operationId: explainRetention
      tags: [Retention]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, required: true, schema: {type: string}}
        - {name: tag, in: query, required: true, schema: {type: string}}
      responses:
        '200':
          description: The explanation
          content:
            application/json:
              schema:
                type: object
                required: [repository, tag, stays, retention, why, until, ends, waits_until]
                properties:
                  repository: {type: string}
                  tag: {type: string}
                  stays: {type: boolean}
                  retention: {type: string, nullable: true, description: "The rule that applies to the tag, or null"}
                  why: {type: string}
                  until: {type: string, format: date-time, nullable: true, description: "When the reason stops applying, if known"}
                  ends: {type: string, format: date-time, nullable: true, description: When the tag expires}
                  waits_until:
                    type: string
                    format: date-time
                    nullable: true
                    description: The cluster was restored. Until this time, only manually started runs remove tags
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/tag-ends:
    get:
      summary: List tags that will expire, soonest first
      operationId: listTagEnds
      tags: [Retention]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/pageSize'}
        - {$ref: '#/components/parameters/pageAfter'}
      responses:
        '200':
          description: Without n, at most 10,000 of them
          content:
            application/json:
              schema:
                type: object
                required: [ends]
                properties:
                  ends: {type: array, items: {$ref: '#/components/schemas/TagEnd'}}
                  last: {$ref: '#/components/schemas/NextPage'}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Set the expiry time of a tag
      description: A promotion of the image, or a lease on it, cancels the expiry.
      operationId: putTagEnd
      tags: [Retention]
      x-caisson-right: push
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repository, tag, in]
              properties:
                repository: {type: string}
                tag: {type: string}
                in: {type: string, description: 'From now on, such as 14d'}
      responses:
        '200': {description: The expiry time, content: {application/json: {schema: {$ref: '#/components/schemas/TagEnd'}}}}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Cancel the expiry of a tag
      operationId: deleteTagEnd
      tags: [Retention]
      x-caisson-right: push
      parameters:
        - {name: repository, in: query, required: true, schema: {type: string}}
        - {name: tag, in: query, required: true, schema: {type: string}}
      responses:
        '204': {description: The expiry was cancelled}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/deleted:
    get:
      summary: List the deleted tags and images of a repository
      operationId: listDeleted
      tags: [Retention]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, required: true, schema: {type: string}}
        - {name: since, in: query, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: attached_to, in: query, description: 'A tag or a digest: list only the attachments of this image and of its parts', schema: {type: string}}
        - {$ref: '#/components/parameters/pageSize'}
        - {$ref: '#/components/parameters/pageAfter'}
      responses:
        '200':
          description: Tags, and manifests that had none or whose tags were pushed again; without n, at most 10,000
          content:
            application/json:
              schema:
                type: object
                required: [deleted]
                properties:
                  last: {$ref: '#/components/schemas/NextPage'}
                  deleted:
                    type: array
                    items:
                      type: object
                      required: [repository, tag, digest, time, by, can_return]
                      properties:
                        repository: {type: string}
                        tag: {type: string, nullable: true}
                        digest: {type: string}
                        time: {type: string, format: date-time}
                        by: {type: string}
                        can_return: {type: boolean}
                        until: {type: string, format: date-time, nullable: true, description: The end of the undo period; null if none is running}
                        subject: {type: string, description: The digest that a deleted attachment belongs to}
                        taken_tags: {type: array, items: {type: string}, description: "In an image's first row: its former tags that were pushed again with another image"}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/deleted-repositories:
    get:
      summary: List the repositories that were deleted and do not exist again, newest first
      description: They come from the audit trail. A page may be short or empty, so continue until last is null
      operationId: listDeletedRepositories
      tags: [Retention]
      x-caisson-right: pull
      parameters:
        - {$ref: '#/components/parameters/pageSize'}
        - {$ref: '#/components/parameters/pageAfter'}
      responses:
        '200':
          description: Those that the caller may pull from. One that was deleted several times may be on several pages
          content:
            application/json:
              schema:
                type: object
                required: [repositories, last]
                properties:
                  last: {$ref: '#/components/schemas/NextPage'}
                  repositories:
                    type: array
                    items:
                      type: object
                      required: [name, time, by]
                      properties:
                        name: {type: string}
                        time: {type: string, format: date-time}
                        by: {type: string}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/undelete:
    post:
      summary: Restore a deleted tag, or an image with its former tags
      operationId: undelete
      tags: [Retention]
      x-caisson-right: push
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repository]
              properties:
                repository: {type: string}
                tag: {type: string}
                digest: {type: string, description: "With a tag, the image that the tag will point to. Defaults to the last image that it pointed to"}
      responses:
        '200':
          description: The restored tags and images
          content:
            application/json:
              schema:
                type: object
                required: [repository, tag, digest]
                properties:
                  repository: {type: string}
                  tag: {type: string, nullable: true}
                  digest: {type: string}
                  taken_tags: {type: array, items: {type: string}, description: Former tags that were not restored because they point to another image}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/undelete/batch:
    post:
      summary: Restore up to 100 tags or images in a repository atomically
      operationId: undeleteBatch
      tags: [Retention]
      x-caisson-right: push
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repository, images]
              properties:
                repository: {type: string}
                images:
                  type: array
                  minItems: 1
                  maxItems: 100
                  items:
                    type: object
                    required: [digest]
                    properties: {tag: {type: string, nullable: true}, digest: {type: string}}
      responses:
        '204': {description: All are restored}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/untagged:
    get:
      summary: List the manifests of a repository that have no tag
      operationId: listUntagged
      tags: [Retention]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/pageSize'}
        - {$ref: '#/components/parameters/pageAfter'}
      responses:
        '200':
          description: Without n, at most 10,000 of them
          content:
            application/json:
              schema:
                type: object
                required: [untagged]
                properties:
                  last: {$ref: '#/components/schemas/NextPage'}
                  untagged:
                    type: array
                    items:
                      type: object
                      required: [repository, digest, since, size, media_type, until]
                      properties:
                        repository: {type: string}
                        digest: {type: string}
                        since: {type: string, format: date-time}
                        size: {type: integer, description: Of the manifest itself}
                        media_type: {type: string}
                        until: {type: string, format: date-time, nullable: true, description: "When the manifest can be deleted, if known"}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/uploads:
    get:
      summary: List unfinished uploads on all nodes
      description: Users see their own uploads. Administrators see all uploads.
      operationId: listUploads
      tags: [Images]
      x-caisson-right: login
      responses:
        '200':
          description: Uploads that were started and are neither finished nor cancelled
          content:
            application/json:
              schema:
                type: object
                required: [uploads, missing]
                properties:
                  uploads:
                    type: array
                    items:
                      type: object
                      required: [id, repository, user, node, begun, bytes, idle_seconds]
                      properties:
                        id: {type: string}
                        repository: {type: string}
                        user: {type: string}
                        node: {type: string, description: The node that has the upload}
                        begun: {type: string, format: date-time}
                        bytes: {type: integer}
                        idle_seconds: {type: integer, nullable: true, description: "Time since the last request, or null while a request is sending data"}
                  missing: {type: array, items: {type: string}, description: Nodes that did not respond}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/uploads/{id}:
    parameters:
      - {name: id, in: path, required: true, schema: {type: string}}
    delete:
      summary: Cancel an unfinished upload and free its space
      description: Users can cancel their own uploads. Administrators can cancel any upload.
      operationId: cancelUpload
      tags: [Images]
      x-caisson-right: login
      responses:
        '204': {description: Cancelled}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/quotas:
    get:
      summary: List quotas and their usage
      description: Administrators see all quotas. Other users see the quotas that apply where they can push
      operationId: getQuotas
      tags: [Storage]
      x-caisson-right: push
      parameters:
        - {name: used, in: query, description: Only quotas that are at least this percentage full, schema: {type: integer, maximum: 100}}
      responses:
        '200':
          description: The current quotas
          content:
            application/json:
              schema:
                type: object
                required: [quotas]
                properties:
                  quotas: {type: array, items: {$ref: '#/components/schemas/Quota'}}
                  is_complete: {type: boolean, description: False if checking your permissions for some patterns would take too long}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Set max_bytes, max_tags or both for a repository pattern
      operationId: putQuotas
      tags: [Storage]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repositories]
              properties:
                repositories: {type: string, description: 'A pattern such as dev/**'}
                max_bytes: {allOf: [{$ref: '#/components/schemas/Size'}], description: 'Default: no limit'}
                max_tags: {type: integer, description: 'Default: no limit'}
                force: {type: boolean, description: Accept a quota that would reject every push}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete a quota
      operationId: deleteQuotas
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: repositories, in: query, required: true, schema: {type: string}}
      responses:
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/config:
    get:
      summary: Export all cluster settings
      operationId: getConfig
      tags: [Settings]
      x-caisson-right: review
      parameters:
        - {name: kind, in: query, schema: {type: string}, description: 'Only this kind, such as remote, with form, documents, yaml and versions. Not pipeline or gc'}
      responses:
        '200':
          description: The settings, without passwords and keys
          content:
            application/json:
              schema:
                type: object
                required: [revision, settings]
                properties:
                  revision: {type: integer, description: Changes with every change of a setting}
                  partial: {type: boolean, description: Present if the caller may read only some settings}
                  settings: {$ref: '#/components/schemas/Settings'}
                  form:
                    type: object
                    required: [list, about, fields]
                    properties:
                      list: {type: string, description: The list of this kind in settings}
                      about: {type: string}
                      fields:
                        type: array
                        items: {type: object}
                        description: 'Each has name (in documents), api (in settings), type and about, and may have default, words and fields'
                  documents: {type: array, items: {type: object}, description: As caisson apply reads them}
                  yaml: {type: array, items: {type: string}, description: 'Each document, as caisson config export writes it'}
                  versions: {type: object, additionalProperties: {type: string}, description: "By name, for expect. A version changes with the setting, its owner, the hidden part of its URL, and its changes that wait for a vote. It does not cover the secrets of directories and issuers"}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Compare settings with the cluster's settings, or apply them
      operationId: postConfig
      tags: [Settings]
      x-caisson-right: review
      parameters:
        - {name: as, in: query, schema: {type: string, enum: [documents]}, description: "Format before and after as in settings files, without defaults"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [settings]
              properties:
                settings: {$ref: '#/components/schemas/Settings'}
                prune: {type: boolean, description: "Also remove entries that are missing from these lists, if their owner occurs in the request. If a list is omitted, all its entries are kept"}
                all_kinds: {type: boolean, description: 'With prune. For the owners in settings, also prune the kinds that have no list there'}
                revision: {type: integer, description: "The value from an earlier response. With it, the changes are applied atomically. Without it, they are only shown"}
                digest: {type: string, description: 'That of the plan. With it, the request succeeds if the changes are still the same, even if revision is outdated'}
                remove: {type: object, description: 'By list, the names of settings to remove, as in {"groups": ["web"]}'}
                expect: {type: object, description: 'By list and name, the version that a setting must still have, or null if it must not exist, as in {"webhooks": {"chat": null}}. Otherwise the response is 409'}
                skipped: {type: object, description: 'Like settings. They are not applied, but their owners count for prune'}
      responses:
        '200':
          description: The changes, planned or made
          content:
            application/json:
              schema:
                type: object
                required: [revision, changes]
                properties:
                  revision: {type: integer}
                  digest: {type: string, description: Identifies the planned changes}
                  leftovers: {type: array, items: {type: object, required: [kind, name]}, description: 'Settings that the request lacks and that prune cannot remove. Each may have reason, a sentence, or needed_by, a pipeline'}
                  waiting: {type: array, items: {type: object, required: [kind, name, author, pipeline, revision]}, description: Changes by others that wait for a vote and differ from the request}
                  prunes_only: {type: array, items: {type: string}, description: 'If prune has spared settings, the owners that it covers. "" stands for the cluster'}
                  changes:
                    type: array
                    items:
                      type: object
                      required: [kind, name, action, before, after]
                      properties:
                        kind: {type: string, description: The list}
                        name: {type: string, description: Empty for the cluster-wide setting}
                        action: {type: string, enum: [add, change, remove, withdraw]}
                        before: {type: object, nullable: true, description: The fields that differ}
                        after: {type: object, nullable: true}
                  kept: {type: array, items: {type: object}, description: "The kind, name and deny of settings that keep deny rules which the request omits"}
                  patterns:
                    type: array
                    description: The repository patterns of the changed settings that are probably mistakes
                    items:
                      type: object
                      required: [pattern, matches, warning, message]
                      properties:
                        pattern: {type: string}
                        matches: {type: integer, nullable: true, description: '0 or null'}
                        warning: {type: boolean, description: The pattern is probably a mistake}
                        message: {type: string}
        '202':
          description: >-
            Like 200, but some changes are waiting for approval. These have "waits", an object as in the Waiting
            response
          content: {application/json: {schema: {type: object, required: [revision, changes]}}}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/config/abilities:
    get:
      summary: Get what you can do with the settings that the web UI has forms for
      operationId: getConfigAbilities
      tags: [Settings]
      x-caisson-right: login
      parameters:
        - {name: kind, in: query, schema: {type: string, enum: [remote, mirror, virtual, retention, quota, cache, webhook, scanner, exception]}, description: 'Adds settings, waiting and reserved_fields for this kind'}
      responses:
        '200':
          description: Your abilities
          content:
            application/json:
              schema:
                type: object
                required: [kinds, reviews_all, may_choose_owner, owners]
                properties:
                  kinds:
                    type: object
                    description: The kinds that you can list
                    additionalProperties:
                      type: object
                      required: [may_review, may_create]
                      properties:
                        may_review: {type: boolean, description: You can export settings of this kind}
                        may_create: {type: boolean}
                  reviews_all: {type: boolean, description: You can read all settings of the cluster}
                  may_choose_owner: {type: boolean, description: 'You can give a setting any owner, or none'}
                  owners: {type: array, items: {type: string}, description: 'If you cannot, the owners that you lead'}
                  settings:
                    type: array
                    description: The settings that you can export
                    items:
                      type: object
                      required: [name, manages]
                      properties:
                        name: {type: string}
                        manages: {type: boolean, description: 'You are an administrator, or a lead of its owner'}
                        why_not_change: {type: string, description: Present if you manage it but cannot change it}
                        why_not_delete: {type: string, description: Present if you manage it but cannot delete it}
                  waiting: {type: array, items: {type: object, required: [kind, name, author, pipeline, revision]}, description: The changes that wait for a vote}
                  reserved_fields: {type: array, items: {type: string}, description: The fields that you cannot set}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/read-only:
    get:
      summary: List the read-only repositories, by pattern
      operationId: getReadOnly
      tags: [Settings]
      x-caisson-right: login
      responses:
        '200':
          description: 'Patterns that concern the caller''s repositories, or all'
          content:
            application/json:
              schema:
                type: object
                required: [read_only]
                properties:
                  is_complete: {type: boolean, description: False if checking your permissions for some patterns would take too long}
                  read_only:
                    type: array
                    items:
                      type: object
                      required: [repositories, text, since, by]
                      properties: {repositories: {type: string}, text: {type: string}, since: {type: string, format: date-time}, by: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Make repositories read-only
      operationId: putReadOnly
      tags: [Settings]
      x-caisson-right: admin
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                repositories: {type: string, description: 'A pattern such as dev/**; default: all'}
                text: {type: string, description: The message for clients whose requests are rejected}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Make repositories writable again
      operationId: deleteReadOnly
      tags: [Settings]
      x-caisson-right: admin
      parameters:
        - {name: repositories, in: query, schema: {type: string}, description: Exactly this pattern. Defaults to the pattern for all repositories}
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/drills:
    get:
      summary: List the results of failover drills, newest first
      operationId: listDrills
      tags: [Cluster]
      x-caisson-right: login
      responses:
        '200':
          description: The results, without their timelines
          content:
            application/json:
              schema:
                type: object
                required: [drills]
                properties: {drills: {type: array, items: {type: object}}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Store a report from `caisson drill run`, signed by the cluster
      operationId: createDrill
      tags: [Cluster]
      x-caisson-right: admin
      requestBody:
        required: true
        content: {application/json: {schema: {type: object}}}
      responses:
        '201': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/drills/{id}:
    parameters:
      - {name: id, in: path, required: true, schema: {type: string}, description: An id or latest}
    get:
      summary: Get a drill result and verify its signature
      operationId: getDrill
      tags: [Cluster]
      x-caisson-right: login
      responses:
        '200':
          description: The signed document, and whether its signature is valid
          content:
            application/json:
              schema:
                type: object
                required: [id, recorded, index, actor, signature, key, signed, document, report]
                properties:
                  signature: {type: string, enum: [valid, invalid]}
                  proven: {type: boolean, description: 'Each fault was observed, and layers worked'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/exports:
    post:
      summary: Get a signed list of images for an export file
      operationId: signExport
      tags: [Transfers]
      x-caisson-right: pull
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [images]
              properties:
                images:
                  type: array
                  minItems: 1
                  maxItems: 400
                  items:
                    type: object
                    required: [repository, digest]
                    properties:
                      repository: {type: string}
                      tag: {type: string, description: Omitted for an image without a tag}
                      digest: {type: string}
                platforms:
                  type: array
                  minItems: 1
                  maxItems: 64
                  items: {type: string, example: linux/arm64}
                  description: The file has only these platforms. The statement's predicate repeats them
      responses:
        '200':
          description: >-
            An in-toto statement in a DSSE envelope. Its subjects are named REPOSITORY:TAG, or REPOSITORY@DIGEST for
            images without a tag; keyid is the cluster's Ed25519 public key in hex
          content:
            application/json:
              schema:
                type: object
                required: [payloadType, payload, signatures]
                properties:
                  payload: {type: string}
                  signatures: {type: array, items: {type: object, required: [keyid, sig]}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/transfers:
    post:
      summary: Record in the audit trail where pushed images came from
      operationId: recordTransfer
      tags: [Transfers]
      x-caisson-right: push
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [kind, source, repositories]
              properties:
                kind: {type: string, enum: [import, restore]}
                source: {type: string, maxLength: 1024, description: 'The registry, file or backup'}
                repositories: {type: array, minItems: 1, maxItems: 400, items: {type: string}}
      responses:
        '204': {description: Recorded}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/backups/{backup}:
    parameters: [{name: backup, in: path, required: true, schema: {type: string}}]
    put:
      summary: Start a backup, or extend its time limit
      description: >-
        Garbage collection removes nothing until the time limit passes, so all content in the state remains readable.
        Repeat the request before then to extend the limit
      operationId: putBackup
      tags: [Transfers]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [for]
              properties:
                for: {type: string, description: 'An hour at most: 1h'}
      responses:
        '204': {description: The backup is in progress}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Finish a backup
      operationId: endBackup
      tags: [Transfers]
      x-caisson-right: admin
      parameters:
        - name: complete
          in: query
          description: The backup contains all of the cluster's data, so metrics show it as the latest backup
          schema: {type: boolean}
        - name: partial
          in: query
          description: >-
            The backup contains everything except the bucket's content, so metrics show it as the latest partial backup
          schema: {type: boolean}
      responses:
        '204': {description: Content may be collected again}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/backups/{backup}/state:
    parameters: [{name: backup, in: path, required: true, schema: {type: string}}]
    get:
      summary: Get the current state of the cluster, without the content
      description: For `caisson backup restore`. It contains the hashes of passwords, but not the keys of the CA, sessions and tokens
      operationId: getBackupState
      tags: [Transfers]
      x-caisson-right: admin
      parameters:
        - name: inventory
          in: query
          description: >-
            Append the list of the content that a backup needs. The header `X-Caisson-State-Size` then has the number
            of bytes before that list
          schema: {type: boolean}
      responses:
        '200':
          description: The metadata database
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/backups/{backup}/blobs/{digest}:
    parameters:
      - {name: backup, in: path, required: true, schema: {type: string}}
      - {name: digest, in: path, required: true, schema: {type: string}}
    get:
      summary: Get content by its digest, from any repository
      operationId: getBackupBlob
      tags: [Transfers]
      x-caisson-right: admin
      responses:
        '200':
          description: A blob or a manifest
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '206':
          description: The requested range
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/signing-key:
    get:
      summary: Get the cluster's public signing key
      operationId: getSigningKey
      tags: [Transfers]
      x-caisson-right: login
      responses:
        '200':
          description: The Ed25519 key of receipts, proofs, drills and exports
          content: {application/json: {schema: {$ref: '#/components/schemas/SigningKey'}}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Replace the cluster's signing key
      description: >-
        The prepared key becomes the current one, and the receipts of stages are then signed again. Without a prepared
        key, the cluster creates one, or responds with 409 if a stage has receipts.
      operationId: rotateSigningKey
      tags: [Transfers]
      x-caisson-right: admin
      responses:
        '200':
          description: The keys after the rotation
          content: {application/json: {schema: {$ref: '#/components/schemas/SigningKey'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/signing-key/next:
    post:
      summary: Create the cluster's next signing key
      description: >-
        It signs nothing until the next rotation, and replaces a key that was prepared before.
      operationId: prepareSigningKey
      tags: [Transfers]
      x-caisson-right: admin
      responses:
        '200':
          description: The keys, including `next`
          content: {application/json: {schema: {$ref: '#/components/schemas/SigningKey'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/signing-key/former:
    delete:
      summary: Stop trusting the cluster's former signing keys
      description: >-
        Responds with 404 if there are none.
      operationId: forgetFormerSigningKeys
      tags: [Transfers]
      x-caisson-right: admin
      responses:
        '204': {description: Forgotten}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/signing-key/receipts:
    get:
      summary: Count the receipts of stages that the current key has not signed yet
      description: >-
        Admission policies need a former key until the number is 0.
      operationId: countOutdatedReceipts
      tags: [Transfers]
      x-caisson-right: admin
      responses:
        '200':
          description: The number of receipts
          content:
            application/json:
              schema:
                type: object
                required: [outdated]
                properties: {outdated: {type: integer}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/exceptions:
    get:
      summary: List the exceptions for repositories that you can pull from
      description: Administrators and auditors see all exceptions. The list includes expired ones.
      operationId: getExceptions
      tags: [Pipelines]
      x-caisson-right: login
      responses:
        '200':
          description: The exceptions, by name
          content:
            application/json:
              schema:
                type: object
                required: [exceptions, is_complete]
                properties:
                  exceptions: {type: array, items: {$ref: '#/components/schemas/Exception'}}
                  pending:
                    type: array
                    description: New and changed exceptions that wait for a vote; only for voters, and for those who may read the team's settings
                    items: {type: object, required: [name, vulnerability, repositories, until, reason, author, pipelines, revision]}
                  is_complete: {type: boolean, description: False if checking your permissions for some patterns would take too long}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/exceptions/{exception}:
    parameters: [{name: exception, in: path, required: true, schema: {type: string}}]
    get:
      summary: Get an exception
      operationId: getException
      tags: [Pipelines]
      x-caisson-right: login
      responses:
        '200':
          description: The exception
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Exception'}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create or replace an exception
      description: >-
        A new expiry time must be in the future. Creating, widening or extending an exception waits for the vote of each
        pipeline with `changes` that has a stage which the pattern can match.
      operationId: putException
      tags: [Pipelines]
      x-caisson-right: owner
      parameters: [{$ref: '#/components/parameters/unset'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Exception'}
      responses:
        '200':
          description: The stored exception
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Exception'}
        '202': {$ref: '#/components/responses/Waiting'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete an exception, and withdraw its pending change
      operationId: deleteException
      tags: [Pipelines]
      x-caisson-right: owner
      responses:
        '204': {description: The exception was deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scanners:
    get:
      summary: List the scanners
      operationId: getScanners
      tags: [Retention]
      x-caisson-right: audit
      responses:
        '200':
          description: The scanners
          content:
            application/json:
              schema:
                type: object
                required: [scanners]
                properties:
                  scanners: {type: array, items: {$ref: '#/components/schemas/Scanner'}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scanners/{account}:
    parameters: [{name: account, in: path, required: true, schema: {type: string}}]
    get:
      summary: Get a scanner, as an administrator or as the scanner's account
      operationId: getScanner
      tags: [Retention]
      x-caisson-right: login
      responses:
        '200':
          description: The scanner
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Scanner'}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Make an account a scanner, or replace its settings
      description: >-
        Retention rules and eviction ignore the account's pulls. The scanner's results are deleted if its tool changes.
      operationId: putScanner
      tags: [Retention]
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/unset'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Scanner'}
      responses:
        '202': {$ref: '#/components/responses/Waiting'}
        '204': {description: The account is a scanner}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete a scanner and its results
      operationId: deleteScanner
      tags: [Retention]
      x-caisson-right: admin
      responses:
        '202': {$ref: '#/components/responses/Waiting'}
        '204': {description: "The account is no longer a scanner, and its pulls are counted again"}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/statistics:
    get:
      summary: Get statistics over time for the cluster, a remote or a pipeline
      description: >-
        The statistics of the cluster and of remotes require `audit`. Those of a pipeline are for callers
        who see the pipeline. Nodes report their counts once a minute, and the queried node reports within a second.
        Counts that a node has not reported when it stops are lost.
      operationId: getStatistics
      tags: [Records]
      x-caisson-right: login
      parameters:
        - {name: of, in: query, description: What the statistics are about, schema: {type: string, enum: [cluster, remote, pipeline], default: cluster}}
        - {name: name, in: query, description: The name of the remote or pipeline, schema: {type: string}}
        - {name: step, in: query, description: 'Hours are kept for 8 days, days (in UTC) for 400', schema: {type: string, enum: [hour, day], default: day}}
        - {name: since, in: query, description: 'A time, or a duration before now; no further back than is kept. Default: 30 days, or 48 hours', schema: {type: string}}
      responses:
        '200':
          description: The figures
          content:
            application/json:
              schema:
                type: object
                required: [step, times, series]
                properties:
                  step: {type: string, enum: [hour, day]}
                  times: {type: array, description: 'The start of each period, up to the present one', items: {type: string}}
                  series:
                    type: object
                    description: >-
                      Lists with a number for each period. The cluster has stored_bytes (one copy, at the period's end;
                      null if unknown), pushes and pulls; a remote, hits and misses; a pipeline, releases, rollbacks and
                      lead_seconds (the mean; null without a release)
                  waits:
                    type: array
                    description: For a pipeline, how long all its promotions together waited at each gate in these periods
                    items: {type: object, required: [stage, gate, seconds]}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scans:
    get:
      summary: Show the workers, the images that wait for a scan, and the failures
      description: >-
        The leader handles this request. Images are listed if the caller can pull them. Workers are shown to their
        scanner's account and to users with the audit permission.
      operationId: getScans
      tags: [Images]
      x-caisson-right: login
      parameters:
        - {name: n, in: query, description: 'Waiting images, and failures, shared among the scanners', schema: {type: integer, default: 50, maximum: 300}}
      responses:
        '200':
          description: The queue
          content:
            application/json:
              schema:
                type: object
                required: [scanners, workers, waiting, failures]
                properties:
                  scanners:
                    type: array
                    items:
                      type: object
                      required: [name, tool, workers, absent_since, database_time, database_is_old, waiting, running, failed, oldest, counting, more]
                      description: >-
                        Totals. workers counts those that have a database and requested a job within 10 minutes.
                        counting means that the totals are not final, and more means that the lists are truncated.
                        upgrading counts the images that must be matched again after the upgrade from 0.11. If
                        all active workers omit the gaps of their results, callers with the audit permission also get
                        blocked_by_old_workers, the pipelines that reject those workers' results
                  workers:
                    type: array
                    items:
                      type: object
                      required: [scanner, name, state, tool_version, database_time, database_error, asked]
                      description: 'state is idle, scanning, no database or absent'
                  waiting:
                    type: array
                    items:
                      type: object
                      required: [scanner, repository, digest, platform, reason, since, tries, state, position, wait_seconds]
                      description: >-
                        In their order. state is running or waiting; reason is promotion, request, new, production,
                        stage, pulled or old. wait_seconds is an estimate, and null without a worker
                  failures:
                    type: array
                    items: {type: object, required: [scanner, repository, digest, platform, time, cause]}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scans/next:
    post:
      summary: Request the next jobs for a scan worker
      description: >-
        Only for a scanner's own account. The jobs are assigned to the worker for 10 minutes, or until its next request.
        A worker without a database gets no jobs. With {"worker", "leaving": true}, the worker only releases its jobs.
      operationId: postScansNext
      tags: [Images]
      x-caisson-right: login
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: >-
                worker (a name of its own), tool_version, database_time (RFC 3339, or null), database_error (or null),
                wait (seconds, at most 60), loaded (the name, digest and time of its database and Java index, for the
                audit trail), and records_gaps (true if its results have metadata.incomplete)
      responses:
        '200':
          description: One job that reads layers, or up to 50 that read package lists
          content:
            application/json:
              schema:
                type: object
                required: [jobs]
                properties:
                  jobs:
                    type: array
                    items:
                      type: object
                      required: [repository, digest, platform, read, findings, until]
                      properties:
                        read: {type: string, enum: [layers, packages]}
                        key: {type: string, description: 'For layers: a bearer token for this image alone'}
                        packages: {type: string, description: 'For packages: the digest of the list'}
                        findings: {type: string, nullable: true, description: The fingerprint of the last result}
                        gates_know_gaps: {type: boolean, description: 'True if gates refuse incomplete results'}
        '204': {description: There are no jobs for this worker}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scans/request:
    post:
      summary: Request a scan, ahead of all scans except those for promotions
      description: >-
        Requires permission to pull the image. To wait for the scan to finish, repeat the request with the since value
        of the first response. A new leader knows only about requests that are repeated.
      operationId: postScansRequest
      tags: [Images]
      x-caisson-right: login
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repository, digest]
              properties:
                repository: {type: string}
                digest: {type: string, description: Of an image or an index}
                since: {type: string, description: Only scans after this time are accepted}
      responses:
        '200':
          description: One entry for each scanner and platform
          content:
            application/json:
              schema:
                type: object
                required: [since, scans]
                properties:
                  since: {type: string}
                  absent: {type: array, items: {type: string}, description: 'Platforms that cannot be scanned, because the repository does not have them'}
                  scans:
                    type: array
                    items:
                      type: object
                      required: [scanner, repository, digest, platform, state]
                      description: 'state is waiting or running (with position and wait_seconds), done, or failed (with cause)'
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scans/same:
    post:
      summary: Report that a newer database does not change the results for these images
      description: >-
        For a scanner's own account. The statement has the type urn:caisson:scan:same:v1 and up to 1,000 subjects, each
        with the fingerprint from its job in annotations.findings. Its predicate has scanner.version and
        scanner.db.lastUpdate. Images with another fingerprint are omitted.
      operationId: postScansSame
      tags: [Images]
      x-caisson-right: login
      parameters:
        - {name: database, in: query, schema: {type: string}, description: 'The digest of the database that was used; 409 if it has been replaced'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, description: "A DSSE envelope with an in-toto statement, signed with the scanner's key"}
      responses:
        '200':
          description: The number of results that have the new times
          content:
            application/json:
              schema: {type: object, required: [renewed], properties: {renewed: {type: integer}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scans/{digest}/{scanner}:
    parameters:
      - {name: digest, in: path, required: true, schema: {type: string}, description: Of the image of one platform}
      - {name: scanner, in: path, required: true, schema: {type: string}, description: The caller's own account}
    put:
      summary: Submit the result of a scan
      description: >-
        The statement is about the image, and has the type https://cosign.sigstore.dev/attestation/vuln/v1. Its
        predicate has scanner (uri, version, db.lastUpdate, and the tool's JSON as result) and metadata (scanFinishedOn,
        system, the number of packages, the digest of the packageList, and as nothing a reason why the result proves
        nothing). metadata.installed has a line of name, tab and version for each package, in at most 128 KiB; a last
        line with only a tab says that it was truncated. 403 for another key, image or tool; 409 if there is a result
        from a newer database.
      operationId: putScan
      tags: [Images]
      x-caisson-right: login
      parameters:
        - {name: database, in: query, schema: {type: string}, description: 'The digest of the database that was used; 409 if it has been replaced'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, description: "A DSSE envelope with an in-toto statement, signed with the scanner's key"}
      responses:
        '200':
          description: The fingerprint of the findings
          content:
            application/json:
              schema: {type: object, required: [findings], properties: {findings: {type: string}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scans/{digest}/{scanner}/packages:
    parameters:
      - {name: digest, in: path, required: true, schema: {type: string}, description: Of the image of one platform}
      - {name: scanner, in: path, required: true, schema: {type: string}, description: The caller's own account}
    get:
      summary: Get the package list that an image's scan result refers to
      description: Returns the list exactly as it was submitted.
      operationId: getScanPackages
      tags: [Images]
      x-caisson-right: login
      responses:
        '200':
          description: The list
          content:
            application/gzip: {schema: {type: string, format: binary}}
            application/octet-stream: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Submit a package list, before the result that refers to it
      description: At most 4 MiB. 409 unless a worker has a job for the image.
      operationId: putScanPackages
      tags: [Images]
      x-caisson-right: login
      requestBody:
        required: true
        description: Compressed with gzip. The content type is ignored
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        '200':
          description: Its digest
          content:
            application/json:
              schema: {type: object, required: [packages], properties: {packages: {type: string}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scans/{digest}/{scanner}/failure:
    parameters:
      - {name: digest, in: path, required: true, schema: {type: string}, description: Of the image of one platform}
      - {name: scanner, in: path, required: true, schema: {type: string}, description: The caller's own account}
    post:
      summary: Report that a scan job failed
      description: The image is queued again. The third consecutive failure is recorded, alongside any older result.
      operationId: postScanFailure
      tags: [Images]
      x-caisson-right: login
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, description: 'cause: a text; and, if known, tool_version and database_time (RFC 3339)'}
      responses:
        '200':
          description: The number of consecutive failed attempts, or 0 if no worker had the job
          content:
            application/json:
              schema: {type: object, required: [tries, recorded], properties: {tries: {type: integer}, recorded: {type: boolean}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/signing-keys:
    get:
      summary: List the known keys of other clusters
      operationId: listSigningKeys
      tags: [Transfers]
      x-caisson-right: login
      responses:
        '200':
          description: Exports that were signed with one of them can be imported
          content:
            application/json:
              schema:
                type: object
                required: [keys]
                properties:
                  keys:
                    type: array
                    items:
                      type: object
                      required: [name, key, added, by]
                      properties:
                        name: {type: string}
                        key: {type: string, description: In hex}
                        added: {type: string}
                        by: {type: string}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/signing-keys/{cluster}:
    parameters: [{name: cluster, in: path, required: true, schema: {type: string}}]
    put:
      summary: Trust the signing key of another cluster
      operationId: putSigningKey
      tags: [Transfers]
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/replace'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [key]
              properties:
                name: {type: string, description: Must match the value in the path}
                key: {type: string, description: 'An Ed25519 public key, in hex'}
      responses:
        '204': {description: The key is stored}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove the signing key of another cluster
      operationId: deleteSigningKey
      tags: [Transfers]
      x-caisson-right: admin
      responses:
        '204': {description: The key was removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/proofs:
    get:
      summary: List proofs of replication, newest first
      operationId: listProofs
      tags: [Storage]
      x-caisson-right: pull
      responses:
        '200':
          description: Proofs for images that the caller may pull
          content:
            application/json:
              schema:
                type: object
                required: [proofs]
                properties: {proofs: {type: array, items: {$ref: '#/components/schemas/Proof'}}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Have every node read, hash and attest its copies of an image
      operationId: createProof
      tags: [Storage]
      x-caisson-right: push
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repository]
              properties:
                repository: {type: string}
                digest: {type: string}
                tag: {type: string, description: Alternative to the digest}
      responses:
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/proofs/{id}:
    parameters:
      - {name: id, in: path, required: true, schema: {type: string}}
    get:
      summary: Get one proof, with the signed statements and the number of proven copies
      operationId: getProof
      tags: [Storage]
      x-caisson-right: pull
      responses:
        '200':
          description: The current state of the proof
          content: {application/json: {schema: {$ref: '#/components/schemas/Proof'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/users:
    get:
      summary: List users and their permissions
      operationId: listUsers
      tags: [Users and rights]
      x-caisson-right: audit
      parameters:
        - {name: n, in: query, description: "Maximum number of items. Without it, all are returned", schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: after, in: query, description: Only names after this one, schema: {type: string}}
      responses:
        '200':
          description: The users in order of their names
          content:
            application/json:
              schema:
                type: object
                required: [users]
                properties:
                  users: {type: array, items: {$ref: '#/components/schemas/User'}}
                  next: {type: string, description: 'There are more: continue with after=next'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/users/{user}:
    parameters: [{$ref: '#/components/parameters/user'}]
    get:
      summary: Get a user
      description: Without audit or admin, you can read only your own account and your groups
      operationId: getUser
      tags: [Users and rights]
      x-caisson-right: login
      responses:
        '200':
          description: The user
          content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create a user, or change the given fields
      operationId: putUser
      tags: [Users and rights]
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/subjectRevision'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/UserChange'}}}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '201': {$ref: '#/components/responses/Object'}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a user
      operationId: deleteUser
      tags: [Users and rights]
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/subjectRevision'}]
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/users/{user}/password:
    parameters: [{$ref: '#/components/parameters/user'}]
    put:
      summary: Change your own password or, as an administrator, any user's password
      operationId: putPassword
      tags: [Users and rights]
      x-caisson-right: login
      parameters: [{$ref: '#/components/parameters/subjectRevision'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [password], properties: {password: {type: string}}}
      responses:
        '204': {description: Changed}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/groups:
    get:
      summary: List groups
      description: Without audit or admin, you can read only your own account and your groups
      operationId: listGroups
      tags: [Users and rights]
      x-caisson-right: login
      parameters:
        - {name: n, in: query, description: "Maximum number of items. Without it, all are returned", schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: after, in: query, description: Only names after this one, schema: {type: string}}
      responses:
        '200':
          description: The groups in order of their names
          content:
            application/json:
              schema:
                type: object
                required: [groups]
                properties:
                  groups: {type: array, items: {$ref: '#/components/schemas/Group'}}
                  next: {type: string, description: 'There are more: continue with after=next'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/groups/{group}:
    parameters: [{name: group, in: path, required: true, schema: {type: string}}]
    get:
      summary: Get a group
      description: Without audit or admin, you can read only your own account and your groups
      operationId: getGroup
      tags: [Users and rights]
      x-caisson-right: login
      responses:
        '200': {description: The group, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create a group, or change the given fields
      operationId: putGroup
      tags: [Users and rights]
      x-caisson-right: owner
      parameters: [{$ref: '#/components/parameters/liftDeny'}, {$ref: '#/components/parameters/subjectRevision'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                owner: {$ref: '#/components/schemas/Owner'}
                members: {type: array, items: {type: string}, description: 'Users, robots, and group:NAME for the members of another group'}
                add_members: {type: array, items: {type: string}, description: Add these to the current members. Use instead of members}
                remove_members: {type: array, items: {type: string}, description: Remove these from the current members. Returns 404 if one is not a member}
                bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
                deny: {type: array, items: {$ref: '#/components/schemas/Binding'}}
                outside: {type: array, items: {type: string}, description: 'Groups of directories and issuers whose people are members, such as corp:CN=Web,OU=Groups,DC=example,DC=com'}
      responses:
        '200': {description: The group, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a group without removing its members
      operationId: deleteGroup
      tags: [Users and rights]
      x-caisson-right: owner
      parameters: [{$ref: '#/components/parameters/subjectRevision'}]
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/directories:
    get:
      summary: List LDAP directories
      operationId: listDirectories
      tags: [Identity providers]
      x-caisson-right: audit
      responses:
        '200':
          description: All directories, without passwords
          content:
            application/json:
              schema:
                type: object
                required: [directories]
                properties: {directories: {type: array, items: {$ref: '#/components/schemas/Directory'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/directories/{directory}:
    parameters: [{name: directory, in: path, required: true, schema: {type: string}}]
    get:
      summary: Get a directory
      operationId: getDirectory
      tags: [Identity providers]
      x-caisson-right: audit
      responses:
        '200': {description: The directory, content: {application/json: {schema: {$ref: '#/components/schemas/Directory'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create or replace a directory whose users can log in
      operationId: putDirectory
      tags: [Identity providers]
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/unset'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [url]
              properties:
                url: {type: string, description: "Comma-separated servers, such as ldaps://dc1.example.com. ldap:// uses StartTLS"}
                user: {type: string, description: The account that searches; absent for anonymous searches}
                password: {type: string, description: "The search account's password. Can be omitted if url, user, ca and tls are unchanged"}
                ca: {type: string, description: 'PEM; the CAs of the system if absent'}
                base: {type: string, description: The search base for users and groups. Defaults to the server's own}
                group_base: {type: string, description: The search base for groups. Defaults to base}
                login_attribute: {type: string, description: The attribute that users log in with. Defaults to uid or sAMAccountName}
                user_filter: {type: string, description: An LDAP filter; only people who match it have access}
                recheck: {type: string, description: 'How often people are looked up again; 5m if absent'}
                offline: {type: string, description: How long correct passwords are accepted while the directory is unreachable. Defaults to 4h}
                tls: {type: boolean, description: "If false, connect without TLS. This is allowed only for a server on the same machine"}
      responses:
        '200': {description: The directory, content: {application/json: {schema: {$ref: '#/components/schemas/Directory'}}}}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a directory, so that its users can no longer log in
      operationId: deleteDirectory
      tags: [Identity providers]
      x-caisson-right: admin
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/directories/{directory}/test:
    parameters: [{name: directory, in: path, required: true, schema: {type: string}}]
    post:
      summary: Look up a user in a directory, and report each step with its duration
      operationId: testDirectory
      tags: [Identity providers]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [user]
              properties: {user: {type: string, description: The user's login name}}
      responses:
        '200':
          description: The result
          content:
            application/json:
              schema:
                type: object
                required: [works, steps]
                properties:
                  works: {type: boolean}
                  problem: {type: string}
                  steps:
                    type: array
                    items:
                      type: object
                      required: [step, ms, result]
                      properties: {step: {type: string}, ms: {type: number}, result: {type: string}}
                  refusal: {type: string, description: Why a login with the right password would be refused}
                  warnings: {type: array, items: {type: string}, description: 'Mapped groups that cannot work, attributes that may not be read'}
                  entry: {type: string}
                  user: {type: string, description: The account name in Caisson}
                  account: {type: string, description: The account's state in the directory}
                  groups:
                    type: array
                    items:
                      type: object
                      required: [group, through]
                      properties: {group: {type: string}, through: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/users/{user}/reinstate:
    parameters:
      - {name: user, in: path, required: true, schema: {type: string}}
    post:
      summary: Give an account the places that a deleted account of its name had in pipelines
      operationId: reinstateUser
      tags: [Users and rights]
      x-caisson-right: admin
      responses:
        '204': {description: The account counts in every pipeline that lists its name}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/users/{user}/sources/{source}:
    parameters:
      - {name: user, in: path, required: true, schema: {type: string}}
      - {name: source, in: path, required: true, schema: {type: string}, description: A directory or an issuer}
    put:
      summary: Link a user to an identity in a directory or issuer
      operationId: linkUser
      tags: [Users and rights]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties: {id: {type: string, description: "The user's identity in the directory or issuer. If absent, the user is found by name at the next login"}}
      responses:
        '204': {description: Linked}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Unlink a user from a directory or issuer
      operationId: unlinkUser
      tags: [Users and rights]
      x-caisson-right: admin
      responses:
        '204': {description: The link was removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/explain:
    get:
      summary: Explain why an action is allowed or denied
      description: Users can query their own access. Administrators and auditors of the repository can query anyone's
      operationId: explainAccess
      tags: [Users and rights]
      x-caisson-right: login
      parameters:
        - {name: user, in: query, schema: {type: string}, description: Your own name if absent}
        - {name: action, in: query, schema: {type: string}}
        - {name: repository, in: query, schema: {type: string}, description: 'Also with :TAG, for promote, or @DIGEST, for delete'}
        - {name: request, in: query, schema: {type: string}, description: The X-Request-Id of a response. Use instead of the other parameters}
      responses:
        '200':
          description: The decision
          content:
            application/json:
              schema:
                type: object
                required: [allowed, because, grants, way_out]
                properties:
                  allowed: {type: boolean}
                  because: {type: string}
                  grants:
                    type: array
                    items:
                      type: object
                      required: [pattern, actions]
                      properties:
                        pattern: {type: string}
                        actions: {type: array, items: {type: string}}
                        through: {type: string, description: 'Such as "group web"; absent for the user''s own'}
                        denies: {type: boolean}
                  way_out: {description: "A suggested fix, or null if there is nothing to do"}
                  repository: {type: string, description: "What the name resolves to, if you can pull it or are an administrator. Otherwise the name itself. Absent when you query a request"}
                  request: {type: string, description: This field and the following ones are present only when you query a request}
                  time: {type: string, format: date-time}
                  user: {type: string}
                  path: {type: string}
                  message: {type: string, description: The message to the client}
                  handled:
                    type: array
                    description: How each node handled the request, in order of time
                    items:
                      type: object
                      required: [node, time, user, method, path, status, ms, received, sent]
                      properties:
                        node: {type: string}
                        time: {type: string, format: date-time, description: When it began}
                        user: {type: string}
                        method: {type: string}
                        path: {type: string}
                        status: {type: integer, description: "499: the client left before there was an response"}
                        ms: {type: integer}
                        received: {type: integer, description: Bytes of the request's body}
                        sent: {type: integer, description: Bytes of the response's body}
                        because: {type: string, description: The error message to the client}
                        cut: {type: boolean, description: The response was not sent completely}
                        peer: {type: string, description: The node that forwarded the request for the client. Absent if the client sent it directly}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/own:
    get:
      summary: List your permissions, including those from your groups
      operationId: getOwnRights
      tags: [Users and rights]
      x-caisson-right: login
      responses:
        '200': {description: The grants that apply, content: {application/json: {schema: {$ref: '#/components/schemas/Subject'}}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/shortfalls:
    get:
      summary: List the gates and votes that cannot pass because there are too few eligible approvers
      operationId: listShortfalls
      tags: [Users and rights]
      x-caisson-right: audit
      responses:
        '200':
          description: The gates and votes
          content:
            application/json:
              schema:
                type: object
                required: [shortfalls]
                properties:
                  shortfalls:
                    type: array
                    items:
                      type: object
                      required: [pipeline, what, because]
                      properties:
                        pipeline: {type: string}
                        what: {type: string, description: 'Such as "the gate 4eyes of stage prod"'}
                        because: {type: string}
                  outdated:
                    description: >-
                      Gates whose settings rely on something that passes only below feature level 8, gates that deny
                      something that can never match, and gates at which one of the 200 newest open promotions fails
                      with SCAN_INCOMPLETE
                    type: array
                    items:
                      type: object
                      required: [pipeline, what, because, remedy]
                      properties:
                        pipeline: {type: string}
                        what: {type: string}
                        because: {type: string}
                        remedy: {type: string}
                        effect: {type: string, description: "How the gate misbehaves, if the setting does not work at any feature level"}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/repository:
    get:
      summary: List who can pull from a repository, push to it or approve promotions into it
      description: Requires audit or admin on the repository, which need not exist
      operationId: getRepositoryAccess
      tags: [Users and rights]
      x-caisson-right: login
      parameters:
        - {name: repository, in: query, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/pageSize'}
        - {name: after, in: query, description: Only names after this one, schema: {type: string}}
      responses:
        '200':
          description: The enabled accounts that have more than anonymous, in order of their names
          content:
            application/json:
              schema:
                type: object
                required: [repository, pipeline, stage, accepts_pushes, open_to, anonymous, accounts]
                properties:
                  repository: {type: string}
                  pipeline: {type: string, nullable: true}
                  stage: {type: string, nullable: true}
                  accepts_pushes: {type: boolean}
                  open_to: {type: string, enum: [nobody, loopback, everybody], description: The open setting of the node}
                  anonymous: {$ref: '#/components/schemas/RepositoryAccess'}
                  accounts: {type: array, items: {$ref: '#/components/schemas/RepositoryAccess'}}
                  next: {type: string, description: 'There are more: continue with after=next'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/subjects/{subject}:
    parameters: [{name: subject, in: path, required: true, schema: {type: string}, description: 'A user or robot, group:NAME or anonymous'}]
    get:
      summary: List a subject's permissions, including those from its groups
      description: Without audit or admin, you can read only your own account and your groups
      operationId: getSubject
      tags: [Users and rights]
      x-caisson-right: login
      parameters:
        - {name: account, in: query, schema: {type: string}, description: "If set to any value, the response for a user or robot includes account"}
        - {name: you, in: query, schema: {type: string}, description: "If set to any value, the response includes kind, revision and you"}
      responses:
        '200': {description: The grants that apply, content: {application/json: {schema: {$ref: '#/components/schemas/Subject'}}}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Add or revoke grants and deny rules
      operationId: changeSubject
      tags: [Users and rights]
      x-caisson-right: owner
      parameters: [{$ref: '#/components/parameters/subjectRevision'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                grant: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: Results in 409 if a deny rule has the same pattern and one of the actions}
                revoke: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: Grants with exactly these patterns}
                deny: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: "Denied even if another grant allows it. Results in 400 for an administrator of the cluster, to whom deny rules do not apply"}
                revoke_deny: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: Removes the deny rules with exactly these patterns}
      responses:
        '200': {description: The grants that apply, content: {application/json: {schema: {$ref: '#/components/schemas/Subject'}}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/keys:
    get:
      summary: List your keys or, with audit on the cluster, the keys of other users
      operationId: listKeys
      tags: [Logins]
      x-caisson-right: login
      parameters:
        - {name: user, in: query, schema: {type: string}, description: Only this user's}
      responses:
        '200':
          description: The keys, including those that recently became invalid
          content:
            application/json:
              schema:
                type: object
                required: [keys]
                properties:
                  keys:
                    type: array
                    items:
                      type: object
                      required: [name, owner, made, expires, valid]
                      properties:
                        name: {type: string, description: 'The owner and where the key is used: "alice@laptop"'}
                        owner: {type: string}
                        made: {type: string, format: date-time}
                        expires: {type: string, format: date-time}
                        valid: {type: boolean, description: 'False once it has expired, and while its owner is disabled'}
                        ends_soon: {type: boolean, description: Present in the last three days of a key that was made for more than a day}
                        last_used: {$ref: '#/components/schemas/LastUsed'}
                        unused_since: {$ref: '#/components/schemas/UnusedSince'}
                        limits: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Create an expiring key for your programs
      description: You cannot use a key to create another key
      operationId: createKey
      tags: [Logins]
      x-caisson-right: login
      parameters: [{$ref: '#/components/parameters/replace'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties:
                name: {type: string, description: 'Where it is used: "laptop"'}
                expires: {type: string, description: 'How long it is valid: "12h" by default, at most "30d"'}
                limits: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: A subset of the owner's permissions. A key with this restriction works only for /v2/ and /helm/}
      responses:
        '201': {$ref: '#/components/responses/PersonKey'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/keys/{key}:
    parameters: [{name: key, in: path, required: true, schema: {type: string}, description: "The key's full name, such as \"alice@laptop\", or \"this\" for the key that authenticates the request"}]
    delete:
      summary: Revoke a key
      operationId: deleteKey
      tags: [Logins]
      x-caisson-right: login
      responses:
        '204': {description: No node accepts the key anymore}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/failures:
    get:
      summary: List the last failure of each kind at each directory and issuer
      description: Collected from the memory of all nodes that respond
      operationId: listSourceFailures
      tags: [Logins]
      x-caisson-right: admin
      responses:
        '200':
          description: The failures
          content:
            application/json:
              schema:
                type: object
                required: [failures]
                properties:
                  failures:
                    type: array
                    items:
                      type: object
                      required: [source, kind, count, time, reason, is_over]
                      properties:
                        source: {type: string}
                        kind: {type: string, enum: [silent, setup, person]}
                        count: {type: integer, description: Since the nodes started}
                        time: {type: string, format: date-time}
                        reason: {type: string}
                        is_over: {type: boolean, description: 'A login has succeeded since, or the settings have changed'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/services:
    get:
      summary: Check which nodes can use each webhook, gate service, directory and issuer
      description: Each node tries now. Webhooks and gate services get a connection but no request, or a HEAD if a proxy is used without TLS. The list is empty in a cluster of one node
      operationId: checkServices
      tags: [Cluster]
      x-caisson-right: admin
      parameters:
        - {name: source, in: query, description: Check only the directory or issuer with this name, schema: {type: string}}
      responses:
        '200':
          description: The results
          content:
            application/json:
              schema:
                type: object
                required: [services, unchecked]
                properties:
                  services:
                    type: array
                    items:
                      type: object
                      required: [kind, name, nodes]
                      properties:
                        kind: {type: string, enum: [webhook, gate, directory, issuer]}
                        name: {type: string, description: 'For a gate: PIPELINE/STAGE/GATE. Gates with the same URL and secret appear once'}
                        nodes:
                          type: array
                          items:
                            type: object
                            required: [name, problem]
                            properties:
                              name: {type: string}
                              problem: {type: string, nullable: true}
                  unchecked: {type: array, items: {type: string}, description: The nodes that did not report}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/sources:
    get:
      summary: List the single sign-on providers
      operationId: listSignOnSources
      tags: [Logins]
      x-caisson-right: none
      responses:
        '200':
          description: The providers of single sign-on
          content:
            application/json:
              schema:
                type: object
                required: [sources, refused]
                properties:
                  sources: {type: array, items: {type: object, required: [name], properties: {name: {type: string}}}}
                  refused: {type: string, nullable: true, description: Why this browser's last single sign-on failed. Reported only once}
                  can_log_in: {type: boolean, description: "False over plain HTTP to another machine, where the web UI cannot get a session"}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/start:
    get:
      summary: Redirect a browser to a single sign-on provider
      operationId: startSignOn
      tags: [Logins]
      x-caisson-right: none
      parameters:
        - {name: source, in: query, required: true, schema: {type: string}}
        - {name: port, in: query, schema: {type: integer}, description: "Of a program on the person's machine that waits for a code"}
        - {name: challenge, in: query, schema: {type: string}, description: SHA-256 of its verifier (RFC 7636)}
        - {name: state, in: query, schema: {type: string}, description: Passed back to the program}
        - {name: errors, in: query, schema: {type: string}, description: "If set to any value, the program also accepts error= with the reason for a failure"}
      responses:
        '302': {description: "The provider's login page. If the browser cannot log in, the web UI with the reason"}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/callback:
    get:
      summary: Finish a login when the provider redirects the browser back
      operationId: finishSignOn
      tags: [Logins]
      x-caisson-right: none
      parameters:
        - {name: state, in: query, schema: {type: string}}
        - {name: code, in: query, schema: {type: string}}
        - {name: iss, in: query, schema: {type: string}}
        - {name: error, in: query, schema: {type: string}}
      responses:
        '302': {description: "The user is logged in. If the login failed in a browser, the web UI shows the reason"}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/code:
    post:
      summary: Exchange a login code for a key
      operationId: redeemSignOnCode
      tags: [Logins]
      x-caisson-right: none
      parameters: [{$ref: '#/components/parameters/replace'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [code, verifier, name]
              properties: {code: {type: string}, verifier: {type: string}, name: {type: string}, expires: {type: string}, limits: {type: array, items: {$ref: '#/components/schemas/Binding'}}}
      responses:
        '201': {$ref: '#/components/responses/PersonKey'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/device:
    post:
      summary: Log in on another device
      description: Send source in the first request. Then poll with device and name until the response contains a key
      operationId: signOnDevice
      tags: [Logins]
      x-caisson-right: none
      parameters: [{$ref: '#/components/parameters/replace'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties: {source: {type: string}, device: {type: string}, name: {type: string}, expires: {type: string}, limits: {type: array, items: {$ref: '#/components/schemas/Binding'}}}
      responses:
        '200':
          description: The address that the person opens, and the code to enter there
          content:
            application/json:
              schema:
                type: object
                required: [device, user_code, verification_uri, interval]
                properties:
                  device: {type: string}
                  user_code: {type: string}
                  verification_uri: {type: string}
                  verification_uri_complete: {type: string}
                  interval: {type: integer, description: Polling interval in seconds}
        '201': {$ref: '#/components/responses/PersonKey'}
        '202':
          description: Nobody has entered the code yet
          content: {application/json: {schema: {type: object, required: [slower], properties: {slower: {type: integer, description: Seconds to add to the interval}, again: {type: object, description: 'The issuer refused a refresh token, so the login begins again. Has the fields of the response 200, which replace the earlier ones'}}}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/session:
    get:
      summary: Get the caller's account and groups
      operationId: getSession
      tags: [Logins]
      x-caisson-right: login
      responses:
        '200': {$ref: '#/components/responses/Session'}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Log in to the web UI
      description: >-
        Sets a cookie that every node accepts. It expires 12 hours after its last use, and after a week at most
      operationId: beginSession
      tags: [Logins]
      x-caisson-right: none
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, password]
              properties: {name: {type: string}, password: {type: string}}
      responses:
        '200': {$ref: '#/components/responses/Session'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Log out of the web UI on all nodes
      operationId: endSession
      tags: [Logins]
      x-caisson-right: none
      responses:
        '204': {description: The cookie is no longer valid}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/users/{user}/password-hash:
    parameters: [{$ref: '#/components/parameters/user'}]
    put:
      summary: Create a user with a password hash from another registry
      description: At the first login, Caisson replaces the hash with its own
      operationId: importUser
      tags: [Users and rights]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [password_hash]
              properties:
                password_hash: {type: string, description: 'bcrypt, as "htpasswd -B" writes it'}
                bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
      responses:
        '201': {$ref: '#/components/responses/Object'}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/issuers:
    get:
      summary: List the issuers of tokens and certificates
      operationId: listIssuers
      tags: [Identity providers]
      x-caisson-right: audit
      responses:
        '200':
          description: All issuers
          content:
            application/json:
              schema:
                type: object
                required: [issuers]
                properties: {issuers: {type: array, items: {$ref: '#/components/schemas/Issuer'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/issuers/{issuer}:
    parameters: [{name: issuer, in: path, required: true, schema: {type: string}}]
    put:
      summary: Create or replace an issuer of tokens (OpenID Connect) or of client certificates
      description: >-
        Responds once the issuer's keys have been fetched, or reports why they could not be. A certificate issuer has
        only certificate_ca
      operationId: putIssuer
      tags: [Identity providers]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                url: {type: string, description: "Exactly as in the iss claim of its tokens, including any trailing slash"}
                preset: {type: string, description: "github, gitlab, kubernetes, buildkite, circleci, google, entra, okta or keycloak. By default, it is derived from the issuer's name or url"}
                client_id: {type: string, description: This registry's client ID at the issuer}
                client_secret: {type: string, description: "The client secret for user logins. If omitted, the current secret is kept, unless the url changes"}
                client_auth: {type: string, description: "How secrets are sent: basic, post, or auto (the default), which detects the method"}
                device_client_id: {type: string, description: 'The client for logins on another device, if not the client_id'}
                device_client_secret: {type: string, description: "The secret of the client for device logins. If omitted, the current secret is kept, unless the url or that client's ID changes"}
                name_claim: {type: string, description: The claim that contains the user's name. Use dots for nested objects}
                groups_claim: {type: string, description: The claim that contains the user's groups}
                recheck: {type: string, description: 'How often the issuer is asked about its users: "5m" by default'}
                lapse: {type: string, description: 'How long access lasts without a confirmation: "1d" by default'}
                audience: {type: string, description: 'The audience of job tokens, if not the client_id'}
                ca: {type: string, description: 'The CA of its certificate, PEM; by default those of the nodes'}
                jwks: {type: object, description: 'Its keys, if the nodes cannot reach it'}
                certificate_ca: {type: string, description: 'The CA that signs the certificates of clients, PEM; up to 16'}
      responses:
        '200': {description: The issuer, content: {application/json: {schema: {$ref: '#/components/schemas/Issuer'}}}}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove an issuer
      operationId: deleteIssuer
      tags: [Identity providers]
      x-caisson-right: admin
      responses:
        '204': {description: Removed}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/issuers/{issuer}/test:
    parameters: [{name: issuer, in: path, required: true, schema: {type: string}}]
    post:
      summary: Test the steps of a login at an issuer that need no user interaction
      operationId: testIssuer
      tags: [Identity providers]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                callback: {type: string, description: "This registry's redirect URI. Without it, the login page is not tested"}
                id_token: {type: string, description: A user's token. No account is created}
                access_token: {type: string, description: For the userinfo endpoint}
      responses:
        '200':
          description: The steps, up to the first that failed
          content:
            application/json:
              schema:
                type: object
                required: [works, steps]
                properties:
                  works: {type: boolean}
                  steps:
                    type: array
                    items: {type: object, properties: {step: {type: string}, ms: {type: number}, result: {type: string}}}
                  problem: {type: string}
                  user: {type: string, description: The account for the token}
                  groups:
                    type: array
                    items: {type: object, properties: {group: {type: string}, through: {type: string}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/virtuals:
    get:
      summary: List the virtual repositories
      operationId: listVirtuals
      tags: [Remotes]
      x-caisson-right: audit
      responses:
        '200':
          description: All virtual repositories
          content:
            application/json:
              schema:
                type: object
                required: [virtuals]
                properties: {virtuals: {type: array, items: {$ref: '#/components/schemas/Virtual'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/virtuals/{virtual}:
    parameters: [{$ref: '#/components/parameters/virtual'}]
    get:
      summary: Get a virtual repository
      operationId: getVirtual
      tags: [Remotes]
      x-caisson-right: audit
      responses:
        '200': {description: The virtual repository, content: {application/json: {schema: {$ref: '#/components/schemas/Virtual'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create or replace a virtual repository
      operationId: putVirtual
      tags: [Remotes]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [members]
              properties:
                members: {type: array, items: {type: string}, description: "The sources in order, each a remote or a repository name prefix"}
                claims: {type: object, description: "For each source, patterns of names that always belong to it. The patterns omit the source's own name"}
                push: {type: string, description: "The source that receives pushes. Without one, pushes are rejected"}
      responses:
        '200': {description: The virtual repository, content: {application/json: {schema: {$ref: '#/components/schemas/Virtual'}}}}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a virtual repository without removing its sources
      operationId: deleteVirtual
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '204': {description: Removed}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/virtuals/{virtual}/explain:
    parameters: [{$ref: '#/components/parameters/virtual'}]
    get:
      summary: Explain which source serves a name, and why
      operationId: explainVirtual
      tags: [Remotes]
      x-caisson-right: login
      parameters:
      - {name: repository, in: query, required: true, schema: {type: string}, description: 'The name without the virtual repository''s own: acme/web'}
      responses:
        '200':
          description: 'For administrators, and for callers who may pull it'
          content:
            application/json:
              schema:
                type: object
                required: [name, member, repository, state, since, because, members]
                properties:
                  name: {type: string}
                  member: {type: string, nullable: true, description: Null if no source serves the name}
                  repository: {type: string, nullable: true, description: The name within that source}
                  state: {type: string, enum: [claimed, decided, first, unsure, nobody]}
                  since: {type: string, format: date-time, nullable: true, description: Of a decision}
                  because: {type: string}
                  members:
                    type: array
                    items:
                      type: object
                      required: [member, repository, kind, has]
                      properties: {member: {type: string}, repository: {type: string}, kind: {type: string, enum: [local, remote]}, has: {type: boolean, description: 'Never true where the caller may not pull it'}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes:
    get:
      summary: List the remotes (pull-through caches of other registries)
      operationId: listRemotes
      tags: [Remotes]
      x-caisson-right: audit
      parameters:
        - {$ref: '#/components/parameters/nodes'}
        - {name: probe, in: query, schema: {type: boolean}, description: "Let every node contact every upstream registry now, and add the results as \"nodes\" to each state"}
      responses:
        '200':
          description: All remotes
          content:
            application/json:
              schema:
                type: object
                required: [remotes]
                properties:
                  remotes: {type: array, items: {$ref: '#/components/schemas/Remote'}}
                  mirror_port: {type: integer, description: 'Of this node''s mirror_listen, if it has one'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}:
    parameters: [{$ref: '#/components/parameters/remote'}]
    get:
      summary: Get the settings and the state of a remote
      operationId: getRemote
      tags: [Remotes]
      x-caisson-right: audit
      parameters: [{$ref: '#/components/parameters/nodes'}]
      responses:
        '200': {description: The remote, content: {application/json: {schema: {$ref: '#/components/schemas/Remote'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create a remote, or replace its settings
      operationId: putRemote
      tags: [Remotes]
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/unset'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RemoteSettings'}}}
      responses:
        '200': {description: The remote, content: {application/json: {schema: {$ref: '#/components/schemas/Remote'}}}}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a remote and all its cached content
      operationId: deleteRemote
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '204': {description: Removed}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}/freeze:
    parameters: [{$ref: '#/components/parameters/remote'}]
    put:
      summary: Freeze the tags of a remote
      operationId: freezeRemote
      tags: [Remotes]
      x-caisson-right: admin
      requestBody:
        content: {application/json: {schema: {type: object, properties: {reason: {type: string, maxLength: 400}}}}}
      responses:
        '204': {description: Frozen}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Unfreeze the tags of a remote
      operationId: thawRemote
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '204': {description: The freeze was lifted}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}/gone:
    parameters: [{$ref: '#/components/parameters/remote'}]
    get:
      summary: List cached tags that no longer exist upstream
      operationId: listGoneTags
      tags: [Remotes]
      x-caisson-right: admin
      parameters:
        - {$ref: '#/components/parameters/pageSize'}
        - {$ref: '#/components/parameters/pageAfter'}
      responses:
        '200':
          description: The tags; without n, at most 10,000
          content:
            application/json:
              schema:
                type: object
                required: [gone]
                properties:
                  last: {$ref: '#/components/schemas/NextPage'}
                  gone:
                    type: array
                    items:
                      type: object
                      required: [repository, tag, since]
                      properties: {repository: {type: string}, tag: {type: string}, since: {type: string, format: date-time}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}/drops:
    parameters: [{$ref: '#/components/parameters/remote'}]
    get:
      summary: List the digests that are blocked in a remote
      operationId: listDrops
      tags: [Remotes]
      x-caisson-right: audit
      responses:
        '200':
          description: The digests
          content:
            application/json:
              schema:
                type: object
                required: [drops]
                properties:
                  drops:
                    type: array
                    items:
                      type: object
                      required: [digest, time, by, reason]
                      properties: {digest: {type: string}, time: {type: string, format: date-time}, by: {type: string}, reason: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Remove a digest from a remote and block it
      operationId: dropDigest
      tags: [Remotes]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [digest], properties: {digest: {type: string}, reason: {type: string, maxLength: 400}}}
      responses:
        '204': {description: The digest was removed from all repositories of the remote}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}/drops/{digest}:
    parameters:
    - {$ref: '#/components/parameters/remote'}
    - {name: digest, in: path, required: true, schema: {type: string}}
    delete:
      summary: Unblock a digest in a remote
      operationId: allowDigest
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '204': {description: The digest is unblocked}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}/wanted:
    parameters: [{$ref: '#/components/parameters/remote'}]
    get:
      summary: List attempts to pull from a remote that does not allow direct pulls
      operationId: listWanted
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '200':
          description: 'Since the nodes started, the last request first'
          content:
            application/json:
              schema:
                type: object
                required: [wanted]
                properties:
                  wanted:
                    type: array
                    items:
                      type: object
                      required: [repository, reference, user, count, last]
                      properties:
                        repository: {type: string}
                        reference: {type: string, description: A tag or a digest}
                        user: {type: string}
                        count: {type: integer}
                        last: {type: string, format: date-time}
                        stage: {type: string, description: To which it can be promoted}
                        promoted_to: {type: string, description: 'The repository of the last stage, if it has the tag by now'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}/refresh:
    parameters: [{$ref: '#/components/parameters/remote'}]
    post:
      summary: Refresh a tag from the upstream registry now
      operationId: refreshTag
      tags: [Remotes]
      x-caisson-right: admin
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RemoteImage'}}}
      responses:
        '200':
          description: The image of the tag
          content:
            application/json:
              schema:
                type: object
                required: [repository, tag, digest, warning]
                properties:
                  repository: {type: string}
                  tag: {type: string}
                  digest: {type: string}
                  warning: {type: string, nullable: true, description: Why the registry did not confirm it}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}/check:
    parameters: [{$ref: '#/components/parameters/remote'}]
    post:
      summary: Test each step of a pull from the upstream registry on every node, without caching anything
      operationId: checkRemote
      tags: [Remotes]
      x-caisson-right: admin
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RemoteImage'}}}
      responses:
        '200':
          description: The steps
          content:
            application/json:
              schema:
                type: object
                required: [ok, steps]
                properties:
                  ok: {type: boolean, description: Whether all steps worked on all nodes that could be asked}
                  nodes: {$ref: '#/components/schemas/RemoteNodes'}
                  steps:
                    type: array
                    description: Those of a node that failed, or else of the queried node
                    items: {type: object, required: [step, ok, text], properties: {step: {type: string}, ok: {type: boolean}, text: {type: string}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/webhooks/{webhook}/test:
    parameters: [{name: webhook, in: path, required: true, schema: {type: string}, description: The webhook's name}]
    post:
      summary: Send a webhook.test event, without storing it
      operationId: testWebhook
      tags: [Records]
      x-caisson-right: owner
      responses:
        '200':
          description: The outcome
          content:
            application/json:
              schema:
                type: object
                required: [delivered, status, error, milliseconds]
                properties:
                  delivered: {type: boolean}
                  status: {type: integer, nullable: true, description: Of the receiver's answer}
                  error: {type: string, nullable: true}
                  milliseconds: {type: integer}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/mirrors:
    get:
      summary: List the mirrors, which fetch images from remotes on a schedule
      operationId: listMirrors
      tags: [Remotes]
      x-caisson-right: audit
      responses:
        '200':
          description: All mirrors
          content:
            application/json:
              schema:
                type: object
                required: [mirrors]
                properties: {mirrors: {type: array, items: {$ref: '#/components/schemas/Mirror'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/mirrors/{mirror}:
    parameters: [{$ref: '#/components/parameters/mirror'}]
    get:
      summary: Get the settings and the state of a mirror
      operationId: getMirror
      tags: [Remotes]
      x-caisson-right: audit
      responses:
        '200': {description: The mirror, content: {application/json: {schema: {$ref: '#/components/schemas/Mirror'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create a mirror, or replace its settings
      operationId: putMirror
      tags: [Remotes]
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/unset'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/MirrorSettings'}}}
      responses:
        '200': {description: The mirror, content: {application/json: {schema: {$ref: '#/components/schemas/Mirror'}}}}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a mirror and keep its images
      operationId: deleteMirror
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/mirrors/{mirror}/run:
    parameters: [{$ref: '#/components/parameters/mirror'}]
    post:
      summary: Sync a mirror now
      operationId: runMirror
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '204': {description: The sync starts within seconds}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/mirrors/{mirror}/status:
    parameters: [{$ref: '#/components/parameters/mirror'}]
    get:
      summary: Get the result of a mirror's last sync for each repository
      operationId: getMirrorStatus
      tags: [Remotes]
      x-caisson-right: audit
      responses:
        '200':
          description: The last sync of each repository
          content:
            application/json:
              schema:
                type: object
                required: [mirror, state, looks]
                properties:
                  mirror: {type: string}
                  state: {$ref: '#/components/schemas/MirrorState'}
                  looks:
                    type: array
                    items:
                      type: object
                      required: [repository, tags, images, time, complete, trouble]
                      properties:
                        repository: {type: string, nullable: true, description: Null for the upstream registry's repository list}
                        tags: {type: integer}
                        images: {type: integer, description: New ones}
                        time: {type: string, format: date-time, nullable: true, description: Null if it is next to be synced}
                        complete: {type: string, format: date-time, nullable: true}
                        trouble: {type: string, nullable: true, description: Why it failed}
                  quarantines: {type: array, items: {$ref: '#/components/schemas/Hold'}, description: Taken over from the followed site}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/trust:
    get:
      summary: List the trust rules with which jobs log in
      operationId: listTrust
      tags: [Identity providers]
      x-caisson-right: audit
      responses:
        '200':
          description: All rules
          content:
            application/json:
              schema:
                type: object
                required: [rules]
                properties: {rules: {type: array, items: {$ref: '#/components/schemas/TrustRule'}}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Find the trust rule that a token or certificate matches
      operationId: testTrust
      tags: [Identity providers]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                token: {type: string}
                certificate: {type: string, description: "A client certificate in PEM, with its intermediate certificates. Use instead of a token"}
      responses:
        '200':
          description: Each rule of the token's issuer, and why it does not match
          content:
            application/json:
              schema:
                type: object
                required: [rules]
                properties:
                  issuer: {type: string}
                  rule: {type: string, description: The rule that applies}
                  problem: {type: string, description: Why nobody can log in with it}
                  rules:
                    type: array
                    items:
                      type: object
                      required: [name, fits]
                      properties: {name: {type: string}, fits: {type: boolean}, because: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/trust/{rule}:
    parameters: [{name: rule, in: path, required: true, schema: {type: string}}]
    put:
      summary: Create or replace a trust rule
      operationId: putTrust
      tags: [Identity providers]
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/unset'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TrustRule'}
      responses:
        '204': {description: Done}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a trust rule and immediately revoke the keys of its jobs
      operationId: deleteTrust
      tags: [Identity providers]
      x-caisson-right: admin
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/exchange:
    post:
      summary: Exchange the token of a job for a key
      description: 'Send the token in the header "Authorization: Bearer TOKEN"'
      operationId: exchangeToken
      tags: [Logins]
      x-caisson-right: none
      security: []
      parameters:
        - {name: hours, in: query, schema: {type: integer, minimum: 1, maximum: 6}, description: 'How long the key is valid, if the rule allows that; by default as the rule says'}
      responses:
        '200':
          description: A login for docker and other clients
          content:
            application/json:
              schema:
                type: object
                required: [username, password, expires]
                properties: {username: {type: string}, password: {type: string}, expires: {type: string, format: date-time}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/robots:
    get:
      summary: List robots and their keys
      operationId: listRobots
      tags: [Users and rights]
      x-caisson-right: review
      parameters:
        - {name: n, in: query, description: "Maximum number of items. Without it, all are returned", schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: after, in: query, description: Only names after this one, schema: {type: string}}
      responses:
        '200':
          description: The robots in order of their names
          content:
            application/json:
              schema:
                type: object
                required: [robots]
                properties:
                  robots: {type: array, items: {$ref: '#/components/schemas/Robot'}}
                  next: {type: string, description: 'There are more: continue with after=next'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/robots/{robot}:
    parameters: [{$ref: '#/components/parameters/robot'}]
    get:
      summary: Get a robot
      description: Without audit or admin, you can read only your own account and your groups
      operationId: getRobot
      tags: [Users and rights]
      x-caisson-right: login
      responses:
        '200':
          description: The robot
          content: {application/json: {schema: {$ref: '#/components/schemas/Robot'}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create a robot with its first key
      description: A key that a lead receives is valid for at most 90 days
      operationId: putRobot
      tags: [Users and rights]
      x-caisson-right: owner
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [person]
              properties:
                owner: {$ref: '#/components/schemas/Owner'}
                person: {type: string, description: The user who is responsible for it}
                bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
                expires: {type: string, description: 'How long the key is valid: "90d" by default'}
      responses:
        '201': {$ref: '#/components/responses/RobotKey'}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    patch:
      summary: Change the given fields of a robot
      operationId: updateRobot
      tags: [Users and rights]
      x-caisson-right: owner
      parameters: [{$ref: '#/components/parameters/subjectRevision'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                owner: {$ref: '#/components/schemas/Owner'}
                person: {type: string}
                bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
      responses:
        '200': {description: The robot, content: {application/json: {schema: {$ref: '#/components/schemas/Robot'}}}}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a robot and its keys
      operationId: deleteRobot
      tags: [Users and rights]
      x-caisson-right: owner
      parameters: [{$ref: '#/components/parameters/subjectRevision'}]
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/robots/{robot}/keys:
    parameters: [{$ref: '#/components/parameters/robot'}]
    post:
      summary: Rotate a robot's key, and keep the old keys valid for a grace period
      operationId: rotateRobotKey
      tags: [Users and rights]
      x-caisson-right: owner
      parameters: [{$ref: '#/components/parameters/subjectRevision'}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                person: {type: string, description: Also make this user responsible for the robot}
                overlap: {type: string, description: "How long the old keys remain valid. Defaults to \"24h\", and \"0\" revokes them immediately"}
                expires: {type: string, description: How long the new key is valid. Defaults to the lifetime of the previous key}
      responses:
        '201': {$ref: '#/components/responses/RobotKey'}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/robots/{robot}/keys/{key}:
    parameters:
      - {$ref: '#/components/parameters/robot'}
      - {name: key, in: path, required: true, schema: {type: string}, description: "The key's name, which is its first characters"}
    delete:
      summary: Revoke one key of a robot
      description: If it is the only key, the robot lists it as no longer valid until the next rotation
      operationId: deleteRobotKey
      tags: [Users and rights]
      x-caisson-right: owner
      parameters: [{$ref: '#/components/parameters/subjectRevision'}]
      responses:
        '204': {description: No node accepts the key anymore}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/join-tokens/{token}:
    parameters:
      - {name: token, in: path, required: true, schema: {type: string}, description: "The token's ID, or a unique prefix of it"}
    delete:
      summary: Revoke a join token
      operationId: deleteJoinToken
      tags: [Cluster]
      x-caisson-right: admin
      responses:
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/sites:
    get:
      summary: List the sites as this node sees them, the active one first
      description: Works without a quorum.
      operationId: listSites
      tags: [Cluster]
      x-caisson-right: login
      responses:
        '200':
          description: The sites
          content:
            application/json:
              schema:
                type: object
                required: [sites, has_quorum]
                properties:
                  sites: {type: array, items: {$ref: '#/components/schemas/Site'}}
                  has_quorum: {type: boolean, description: 'If it is false, the list may be out of date'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/sites/{site}:
    parameters: [{name: site, in: path, required: true, schema: {type: string}}]
    get:
      summary: Get a site
      description: Works without a quorum.
      operationId: getSite
      tags: [Cluster]
      x-caisson-right: login
      responses:
        '200':
          description: The site
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Site'}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Replace the settings of a site, or create the standby site
      description: A cluster can have one standby site; a third name gets 409.
      operationId: putSite
      tags: [Cluster]
      x-caisson-right: admin
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                copies: {type: integer, minimum: 1, maximum: 9}
                stale_for: {type: string, description: A duration of at most 30d}
      responses:
        '200':
          description: The site
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Site'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete the standby site
      description: A site that has nodes gets 409.
      operationId: deleteSite
      tags: [Cluster]
      x-caisson-right: admin
      responses:
        '204': {description: It was deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/sites/{site}/switch-over:
    parameters: [{name: site, in: path, required: true, schema: {type: string}}]
    post:
      summary: Make the standby site the active one
      description: >-
        The move is complete when the site has its `wanted_voters` and no `unsafe_blobs`, and the other site has no
        `voters`. A site that is too small, too far behind or has a node down gets 409.
      operationId: switchOver
      tags: [Cluster]
      x-caisson-right: admin
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                max_lag: {type: string, description: 'The longest lag that is accepted; 10s by default'}
      responses:
        '202':
          description: The site is active, and the votes are moving
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Site'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/sites/{site}/take-over:
    parameters: [{name: site, in: path, required: true, schema: {type: string}}]
    post:
      summary: Make the standby site a new cluster
      description: >-
        Send it to a node of that site. It needs no quorum, and the nodes restart. Repeat it until `state` is `done` and
        `absent` is empty. It gets 409 if a node hears a leader or has newer changes, or if a node of the site does not
        respond or could not restart, for example for lack of disk space. Its dry run has the same response.
      operationId: takeOver
      tags: [Cluster]
      x-caisson-right: admin
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                force: {type: boolean, description: 'Go on without the nodes that do not respond, and give up newer changes at the other site'}
      responses:
        '200':
          description: The state of the take-over
          content:
            application/json:
              schema:
                type: object
                required: [state, nodes, absent]
                properties:
                  state: {type: string, enum: [possible, begun, done]}
                  nodes: {type: array, items: {type: string}, description: The nodes of the site that take part}
                  absent: {type: array, items: {type: string}, description: The other nodes of the site}
                  founder: {type: string, description: 'Until it is done: the node whose log the new cluster continues'}
                  site: {$ref: '#/components/schemas/Site'}
                  voters: {type: integer, description: 'Until it is done: how many nodes of the site will vote'}
                  unasked: {type: array, items: {type: string}, description: 'Until it is done: the nodes of the other site that did not respond'}
                  lacking_files: {type: array, items: {type: string}, description: 'Until it is done: the nodes of the site that have found blob files missing on their disks'}
                  given_up: {type: string, nullable: true, description: 'Before the nodes have pledged themselves: the newer changes that `force` gives up, and how to keep them'}
                  cluster: {type: string, description: 'Once it is done: the id of the new cluster'}
                  unfenced: {type: array, items: {type: object}, description: 'Once it is done: as in /api/v1/cluster'}
                  has_bucket: {type: boolean, description: 'Once it is done: the cluster has a bucket, which needs its own take-over'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/lost-changes:
    get:
      summary: List the changes that only the cluster before a take-over had
      description: Old nodes that know the same changes share a report. Forgotten nodes are left out.
      operationId: listLostChanges
      tags: [Cluster]
      x-caisson-right: admin
      responses:
        '200':
          description: The reports
          content:
            application/json:
              schema:
                type: object
                required: [reports]
                properties:
                  reports: {type: array, items: {$ref: '#/components/schemas/LostChanges'}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/unfenced/{node}:
    parameters: [{name: node, in: path, required: true, description: A name, schema: {type: string}}]
    delete:
      summary: Forget a node of the old cluster
      description: Ends the attempts to fence it, and the warning about its changes, also for nodes that know no others.
      operationId: forgetUnfencedNode
      tags: [Cluster]
      x-caisson-right: admin
      responses:
        '204': {description: The node is forgotten}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/join-tokens:
    get:
      summary: List the valid join tokens, without their secrets
      operationId: listJoinTokens
      tags: [Cluster]
      x-caisson-right: audit
      responses:
        '200':
          description: The tokens
          content:
            application/json:
              schema:
                type: object
                required: [tokens]
                properties:
                  tokens:
                    type: array
                    items:
                      type: object
                      required: [id, expires, uses]
                      properties:
                        id: {type: string}
                        expires: {type: string, format: date-time}
                        uses: {type: integer, description: How many nodes may still join with it}
                        creator: {type: string, nullable: true, description: "The token is valid only while this user is an administrator. Null if it was created without a login, with the cluster, or below feature level 9"}
                        nodes: {type: array, nullable: true, items: {type: string}, description: "The names that it admits. If the list is empty, it admits any new name. Null for a token from below feature level 12, which admits any node"}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Create a join token for a node
      operationId: createJoinToken
      tags: [Cluster]
      x-caisson-right: admin
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {ttl_ms: {oneOf: [{type: integer}, {type: string}], description: 'Milliseconds, or a duration such as 24h'}, uses: {type: integer, description: 'By default 1, or the number of nodes'}, nodes: {type: array, minItems: 1, items: {type: string}, description: 'It admits only these names, even in place of existing nodes. By default, it admits any new name. Needs feature level 12'}}
      responses:
        '201':
          description: The token, shown once
          content:
            application/json:
              schema:
                type: object
                required: [token, expires]
                properties: {id: {type: string}, token: {type: string}, expires: {type: string, format: date-time}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/pipelines:
    get:
      summary: List pipelines
      description: >-
        You see a pipeline if one of its stages has or could have a repository on which you have a permission, if you
        vote on its changes, or if you have `audit`. All routes treat other pipelines as if they did not exist.
      operationId: listPipelines
      tags: [Pipelines]
      x-caisson-right: login
      parameters:
        - {name: yaml, in: query, schema: {type: string}, description: The name of a pipeline whose entry should include yaml}
        - {name: name, in: query, schema: {type: string}, description: Only the pipeline with this name}
        - {name: repository, in: query, schema: {type: string}, description: Only the pipeline that has a stage for this repository}
      responses:
        '200':
          description: Documents with their revisions
          content:
            application/json:
              schema:
                type: object
                required: [pipelines]
                properties:
                  pipelines: {type: array, items: {$ref: '#/components/schemas/Pipeline'}}
                  is_complete: {type: boolean, description: False if checking your permissions for some patterns would take too long}
                  may_create: {type: boolean, description: You may create pipelines}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Create or change a pipeline from the text of its file
      description: >-
        The text is what `caisson apply` takes, with one pipeline and without `trusted_root_file`. Comments are not
        stored. A refusal has `detail.line` if it is about a line of the text. The status is 409 if `base` is out of
        date, or if there is no `base` and the pipeline exists. A dry run also responds with `findings`, `document`,
        `yaml` and `open`.
      operationId: savePipelineText
      tags: [Pipelines]
      x-caisson-right: owner
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [yaml]
              properties:
                yaml: {type: string}
                name: {type: string, description: The name that the text must have}
                base: {type: string, description: 'To change a pipeline: its base, from the list of pipelines'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/pipelines/{pipeline}:
    parameters: [{$ref: '#/components/parameters/pipeline'}]
    get:
      summary: Get a pipeline document; its revision is the ETag
      description: 'The url of a webhook gate ends with "/ (hidden)" after its host. A PUT of that text keeps the stored URL. The member owner is not part of the revision'
      operationId: getPipeline
      tags: [Pipelines]
      x-caisson-right: login
      parameters:
        - {name: number, in: query, schema: {type: integer}, description: Number of an earlier version}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create or replace a pipeline
      operationId: putPipeline
      tags: [Pipelines]
      x-caisson-right: owner
      parameters:
        - {name: If-Match, in: header, schema: {type: string}, description: The revision to replace}
        - {name: dry_run, in: query, schema: {type: string}, description: "Only check the document, and return its effect on promotions as `open`, a list of PromotionTrial"}
      requestBody:
        required: true
        content: {application/json: {schema: {type: object}}}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete a pipeline, and turn its repositories into ordinary repositories that keep their images
      description: Open promotions are cancelled. The request is rejected while a hold refers to the pipeline
      operationId: deletePipeline
      tags: [Pipelines]
      x-caisson-right: owner
      responses:
        '202': {$ref: '#/components/responses/Object'}
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/pipelines/{pipeline}/revisions:
    parameters: [{$ref: '#/components/parameters/pipeline'}]
    get:
      summary: List all versions of a pipeline document, newest first (to get one, request the pipeline with ?number=)
      operationId: listPipelineRevisions
      tags: [Pipelines]
      x-caisson-right: login
      parameters:
        - {name: n, in: query, schema: {type: integer, maximum: 500}}
        - {name: before, in: query, schema: {type: integer}, description: Only versions before this number}
      responses:
        '200':
          description: The versions, with the time and author of each
          content:
            application/json:
              schema:
                type: object
                required: [name, revisions]
                properties:
                  revisions:
                    type: array
                    items:
                      type: object
                      required: [number, revision, changed, by, raft_index]
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/pipelines/{pipeline}/change:
    parameters: [{$ref: '#/components/parameters/pipeline'}]
    get:
      summary: Get a pipeline change that is waiting for approval
      description: >-
        A new document, or else an import, a retention setting or a change of a scanner. These are shown only
        to administrators and to the people in "changes".
      operationId: getPipelineChange
      tags: [Pipelines]
      x-caisson-right: login
      parameters:
        - {name: revision, in: query, schema: {type: string}, description: The revision of one of the changes in waiting}
      responses:
        '200':
          description: The change and its approvals
          content:
            application/json:
              schema:
                type: object
                required: [name, revision, base, author, people, agreed, wanted, until, may, document]
                properties:
                  revision: {type: string}
                  people: {type: array, items: {type: string}}
                  agreed: {type: integer}
                  wanted: {type: integer}
                  replaces_earlier: {type: boolean, description: 'The change has taken the place of a proposal that ended without effect; missing if that is unknown'}
                  may: {type: array, items: {type: string, enum: [approve, reject]}, description: The decisions that the caller can make}
                  waiting: {type: array, items: {type: string}, description: "The revisions of all pending changes, unless a specific one was requested"}
                  document: {type: object, description: The pipeline's document after the change}
                  yaml: {type: string, description: The new document as caisson pipeline show prints it. Missing if there is a subject}
                  subject: {type: string, description: 'import REPOSITORY, retention RULE, untagged PATTERN or scanner NAME; missing for a new document'}
                  warnings: {type: array, items: {type: string}, description: 'How many images would lose their receipts; missing if none would'}
                  before: {type: object, description: 'With subject: the setting now; empty if there is none'}
                  after: {type: object, description: 'With subject: the new setting, empty for a deletion; or from and tags of an import, with tags null if they or their attachments have changed since'}
                  before_yaml: {type: string, description: 'With subject: before as YAML; empty if there is none'}
                  after_yaml: {type: string, description: 'With subject: after as YAML; empty for a deletion'}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Approve or reject a pending change
      operationId: decidePipelineChange
      tags: [Pipelines]
      x-caisson-right: login
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [decision, revision]
              properties:
                decision: {type: string, enum: [approve, reject]}
                revision: {type: string, description: The revision that you reviewed}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/imports/check:
    post:
      summary: Ask whether an import into a repository would be accepted
      description: It changes nothing. The body may have 4 MiB
      operationId: checkImport
      tags: [Transfers]
      x-caisson-right: login
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repository]
              properties:
                repository: {type: string}
                as_release: {type: boolean}
                tags: {type: object, additionalProperties: {type: string}, description: The digest of each tag}
                digests: {type: array, items: {type: string}}
      responses:
        '200':
          description: The verdict
          content:
            application/json:
              schema:
                type: object
                required: [is_release, refusal, needs_vote, allows_sparse, untagged_limit]
                properties:
                  is_release: {type: boolean, description: 'The images must enter through /api/v1/imports, not by a push'}
                  refusal: {type: string, nullable: true}
                  needs_release: {type: boolean, description: 'The repository is in a promotion-only stage that still takes imports, and as_release was not set'}
                  needs_vote: {type: boolean}
                  allows_sparse: {type: boolean, description: The node accepts an index with missing platforms}
                  untagged_limit: {type: string, nullable: true, description: How long the repository keeps untagged images}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/imports:
    post:
      summary: Import images from another registry into a repository of a promotion-only stage
      description: >-
        Copies the new and moved tags of another repository in the cluster, as one revision of the stage. This works until
        the target's first promotion, rollback or withdrawal. Freezes and quarantines (both 412) apply, as do the stage's rules for tags.
      operationId: importIntoStage
      tags: [Transfers]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [from, repository]
              properties:
                from: {type: string, description: The repository that holds the images}
                repository: {type: string}
                untagged: {type: array, maxItems: 1000, items: {type: string}, description: The digests of untagged images in from}
      responses:
        '200': {description: Nothing was new, content: {application/json: {schema: {type: object}}}}
        '201':
          description: The id of the revision's promotion
          content:
            application/json:
              schema:
                type: object
                required: [promotion]
                properties: {promotion: {type: string}}
        '202': {$ref: '#/components/responses/Waiting'}
        '404': {$ref: '#/components/responses/Errors'}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions:
    get:
      summary: List promotions
      operationId: listPromotions
      tags: [Promotions]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, schema: {type: string}}
        - {name: state, in: query, description: 'A state of Promotion, or open: any state but the final ones', schema: {type: string}}
        - {name: waits_for, in: query, description: "With me, only open promotions that the caller can approve and has not yet decided on", schema: {type: string, enum: [me]}}
        - {name: repository, in: query, description: A source or target repository of one of the images, schema: {type: string}}
        - {name: rollbacks, in: query, description: "With next, repository also matches the rollbacks of its counterpart in the next stage", schema: {type: string, enum: [next]}}
        - {name: requester, in: query, schema: {type: string}}
        - {name: stage, in: query, description: The target stage, schema: {type: string}}
        - {name: since, in: query, description: Only promotions that were requested at or after this time, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: order, in: query, schema: {type: string, enum: [oldest, newest], default: oldest}}
        - {name: n, in: query, schema: {type: integer, maximum: 1000}}
        - {name: last, in: query, description: Continue after this id, schema: {type: string}}
      responses:
        '200':
          description: >-
            The promotions that the caller may see. There may be fewer than n before the end: continue with last
          content:
            application/json:
              schema:
                type: object
                required: [promotions, last]
                properties:
                  promotions: {type: array, items: {$ref: '#/components/schemas/Promotion'}}
                  last: {type: string, nullable: true, description: Continue after this id; null at the end}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Request a promotion, a rollback or a sync
      operationId: createPromotion
      tags: [Promotions]
      x-caisson-right: promote
      parameters:
        - {name: Idempotency-Key, in: header, schema: {type: string, maxLength: 128}}
        - {name: dry_run, in: query, schema: {type: string}, description: Only plan and evaluate the gates}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/PromotionRequest'}}}
      responses:
        '200':
          description: Committed in all requested stages, or the result of a dry run
          content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/Promotion'}, {$ref: '#/components/schemas/PromotionDryRun'}]}}}
        '202':
          description: Open, waiting for time, people or copies
          content: {application/json: {schema: {$ref: '#/components/schemas/Promotion'}}}
        '409': {$ref: '#/components/responses/Errors'}
        '412': {$ref: '#/components/responses/Errors'}
        '422': {$ref: '#/components/responses/Errors'}
        '423': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      summary: Get a promotion
      operationId: getPromotion
      tags: [Promotions]
      x-caisson-right: pull
      parameters:
        - {name: wait, in: query, schema: {type: integer, maximum: 60}, description: Seconds to wait until it is closed}
        - {name: marker, in: query, schema: {type: string}, description: 'The marker of an earlier response. The wait also ends when the promotion has another one'}
        - {name: watch, in: query, schema: {type: string}, description: "1: send a server-sent event for each change until it is closed"}
      responses:
        '200':
          description: The promotion
          content:
            application/json: {schema: {$ref: '#/components/schemas/Promotion'}}
            text/event-stream: {schema: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}/explain:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      summary: Explain why a promotion has not happened, and how to proceed
      operationId: explainPromotion
      tags: [Promotions]
      x-caisson-right: pull
      responses:
        '200':
          description: The gates and their results
          content:
            application/json:
              schema:
                type: object
                required: [id, state, summary, gates]
                properties: {gates: {type: array, items: {$ref: '#/components/schemas/Gate'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}/approvals:
    parameters: [{$ref: '#/components/parameters/id'}]
    post:
      summary: Approve or reject the plan of a promotion
      operationId: decidePromotion
      tags: [Promotions]
      x-caisson-right: approve
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [decision]
              properties:
                decision: {type: string, enum: [approve, reject]}
                comment: {type: string}
                plan_hash: {type: string, description: Fail if the plan has changed}
                linked:
                  type: array
                  maxItems: 14
                  description: >-
                    Linked promotions to decide in the same log entry. The response reports each result in
                    linked_decisions. A dry run fails if any of them would be refused
                  items: {type: object, required: [id, plan_hash], properties: {id: {type: string}, plan_hash: {type: string}}}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}/overrides:
    parameters: [{$ref: '#/components/parameters/id'}]
    post:
      summary: Override gates, together with other users listed in the stage's override (break-glass)
      operationId: overridePromotion
      tags: [Promotions]
      x-caisson-right: approve
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [reason]
              properties:
                gates: {type: array, minItems: 1, items: {type: string}, description: Ids of the gates; required unless freeze is true}
                freeze: {type: boolean, description: "Exempt the promotion from the freezes that stop it now. The stage's override must have freezes: true"}
                reason: {type: string, description: Recorded in the audit trail}
                ttl: {type: string, description: "Duration, such as 30m; limited by the stage"}
                plan_hash: {type: string, description: Fail if the plan has changed}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}/cancel:
    parameters: [{$ref: '#/components/parameters/id'}]
    post:
      summary: Cancel a promotion
      operationId: cancelPromotion
      tags: [Promotions]
      x-caisson-right: approve
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                reason: {type: string}
                linked:
                  type: array
                  maxItems: 14
                  description: Linked promotions to cancel in the same log entry. The response reports each result in linked_decisions
                  items: {type: object, required: [id], properties: {id: {type: string}}}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}/gates/{gate}:
    parameters:
      - {$ref: '#/components/parameters/id'}
      - {name: gate, in: path, required: true, schema: {type: string}}
      - {name: token, in: query, required: true, schema: {type: string}, description: The token from the request to the webhook}
    post:
      summary: Send the decision for a webhook gate
      operationId: answerGate
      tags: [Promotions]
      x-caisson-right: none
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [decision]
              properties:
                decision: {type: string, enum: [approve, reject]}
                reason: {type: string}
      responses:
        '204': {description: Accepted}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/board:
    get:
      summary: Get the images of a pipeline with the newest tag and the waiting promotions of each stage
      description: >-
        Includes only images that the caller can see. The first page also includes all images with an open promotion,
        regardless of their names.
      operationId: getBoard
      tags: [Promotions]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, required: true, schema: {type: string}}
        - {name: q, in: query, description: Only images with this text in the name of a repository, schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 500}}
        - {name: last, in: query, description: The `last` field of the previous response, schema: {type: string}}
      responses:
        '200':
          description: A table with one row per image and one column per stage
          content:
            application/json:
              schema:
                type: object
                required: [pipeline, raft_index, stages, moving, images, last]
                properties:
                  pipeline: {type: string}
                  raft_index: {type: integer}
                  stages:
                    type: array
                    items: {$ref: '#/components/schemas/StageSituation'}
                  moving:
                    type: array
                    description: >-
                      Up to n images with an open promotion, most recent request first. Present only if last is not
                      given. They also appear in images, in their normal position
                    items: {$ref: '#/components/schemas/BoardImage'}
                  images:
                    type: array
                    description: All images; first those of the first stage by name, then those that only later stages have
                    items: {$ref: '#/components/schemas/BoardImage'}
                  last: {type: string, nullable: true, description: Pass this value to get the next page. Null on the last page}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/event-log:
    get:
      summary: List or follow the events that the caller can see, oldest first
      description: >-
        A request examines a bounded part of the log, so a page may be empty while more is true. A cursor of another
        cluster, or from before a restore or a recovery, is answered with 410.
      operationId: listEvents
      tags: [Records]
      x-caisson-right: login
      parameters:
        - {name: after, in: query, description: "An event ID, the `last` field of the previous response, or now. By default, the list starts at the oldest stored event", schema: {type: string}}
        - {name: events, in: query, description: "Patterns of types, separated by commas: image.tagged,promotion.*", schema: {type: string}}
        - {name: repositories, in: query, description: "Patterns of repositories, separated by commas", schema: {type: string}}
        - {name: limit, in: query, description: Maximum number of events per page, schema: {type: integer, default: 100, minimum: 1, maximum: 1000}}
        - {name: n, in: query, description: The same as limit, schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: watch, in: query, description: '1: server-sent events, each with its cursor as id and the CloudEvent as data', schema: {type: string}}
        - {name: Last-Event-ID, in: header, description: Instead of after, schema: {type: string}}
      responses:
        '200':
          description: The events
          content:
            application/json:
              schema:
                type: object
                required: [events, last, more]
                properties:
                  events: {type: array, items: {type: object, description: A CloudEvent 1.0; its id is its cursor}}
                  last: {type: string, description: The cursor to continue after}
                  more: {type: boolean, description: There are more events after last}
            text/event-stream: {schema: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/webhooks:
    get:
      summary: List the webhooks and their delivery lag
      operationId: listWebhooks
      tags: [Records]
      x-caisson-right: review
      responses:
        '200':
          description: All webhooks
          content:
            application/json:
              schema:
                type: object
                required: [webhooks]
                properties: {webhooks: {type: array, items: {$ref: '#/components/schemas/Webhook'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/webhooks/{webhook}:
    parameters: [{name: webhook, in: path, required: true, schema: {type: string}}]
    get:
      summary: Get a webhook
      operationId: getWebhook
      tags: [Records]
      x-caisson-right: review
      responses:
        '200': {description: The webhook, content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create or replace a webhook
      operationId: putWebhook
      tags: [Records]
      x-caisson-right: owner
      description: A new webhook starts at the end of the event log. A replaced webhook keeps its position
      parameters: [{$ref: '#/components/parameters/unset'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                owner: {$ref: '#/components/schemas/Owner'}
                url: {type: string, description: "The receiver's URL. If you send the value that GET returns, which ends with \"/ (hidden)\", the stored URL is kept"}
                url_secret: {type: string, description: A file in the nodes' webhook_secrets that contains the URL. Use instead of url}
                format: {type: string, enum: [cloudevents, docker-registry, slack, teams, json], default: cloudevents}
                events: {type: array, items: {type: string}, description: Patterns of types; by default all}
                repositories: {type: array, items: {type: string}, description: Patterns of repositories; by default all}
                min_severity: {type: string, enum: [critical, high, medium, low, unknown], description: Omit events about less severe vulnerabilities}
                registry: {type: string, description: The name that clients pull from}
                secret: {type: string, description: A file in webhook_secrets that signs the requests}
                secret_header: {type: string, description: A header in which that secret is also sent}
                paused: {type: boolean, default: false}
      responses:
        '200': {description: The webhook, content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete a webhook and discard its undelivered events
      operationId: deleteWebhook
      tags: [Records]
      x-caisson-right: owner
      responses:
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/webhooks/{webhook}/resend:
    parameters: [{name: webhook, in: path, required: true, schema: {type: string}}]
    post:
      summary: Resume a webhook's deliveries after an earlier or later event
      operationId: resendWebhook
      tags: [Records]
      x-caisson-right: owner
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [after]
              properties:
                after: {type: string, description: 'The id of an event, or now; 409 if it is from another cluster'}
      responses:
        '200': {description: The webhook, content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/events:
    get:
      summary: Follow changes, as server-sent events
      description: >-
        A "changed" event lists the kinds of objects that changed, but not their content, so request those objects
        again. The first event is sent immediately, with an empty list. At most one event is sent per second. The last
        event is "end".
      operationId: followChanges
      tags: [Records]
      x-caisson-right: login
      parameters:
        - {name: repository, in: query, description: Report tag changes only for this repository, schema: {type: string}}
      responses:
        '200':
          description: 'The data of an event: {"raft_index": 7, "changed": ["tags"]}, with promotions, tags, pipelines, holds, statuses, evidence, leases, members, quotas, access or scans'
          content: {text/event-stream: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories:
    get:
      summary: List repositories with their size, newest tag and stage
      description: >-
        If `anonymous` has a grant, callers without a login get what it may pull. For them, `by` is empty, and
        pipeline and stage are null.
      operationId: listRepositories
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: q, in: query, description: 'Only those with this text in their name, in which * stands for any characters', schema: {type: string}}
        - {name: repositories, in: query, description: 'Only those that match this pattern, or the one with this name', schema: {type: string}}
        - {name: without, in: query, description: Leave out the repository with this name, schema: {type: string}}
        - {name: stage, in: query, description: Only repositories in this stage. Requires pipeline, schema: {type: string}}
        - {name: pipeline, in: query, description: The stage's pipeline, schema: {type: string}}
        - {name: folder, in: query, description: "Only repositories directly in this folder, such as dev/shop, or / for the top level. Deeper repositories are summarized in folders, which are listed first and count toward n", schema: {type: string}}
        - {name: kind, in: query, description: Only those whose newest tag is of this kind, schema: {type: string, enum: [image, chart, model, artifact]}}
        - {name: order, in: query, description: "newest sorts by the time of the newest tag, and pulled by the time of the last pull. All orders except name start with the largest or latest", schema: {type: string, enum: [name, newest, size, tags, pulls, pulled], default: name}}
        - {name: reverse, in: query, description: Reverse the order, schema: {type: boolean}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, description: The `last` field of the previous response, schema: {type: string}}
      responses:
        '200':
          description: The repositories that the caller may pull from
          content:
            application/json:
              schema:
                type: object
                required: [repositories, last]
                properties:
                  repositories:
                    type: array
                    items:
                      type: object
                      required: [name, tags, bytes, newest, pipeline, stage, may_promote]
                      properties:
                        name: {type: string}
                        tags: {type: integer, description: Including the tags of attachments}
                        bytes: {type: integer, description: "The size of its content, including content shared with other repositories"}
                        newest: {allOf: [{$ref: '#/components/schemas/NewestTag'}], nullable: true}
                        current: {allOf: [{$ref: '#/components/schemas/NewestTag'}], description: 'As in a cell of the board. This and the next two are present for a promotion-only stage, and for the stage in the query'}
                        current_releases: {type: integer}
                        is_incomplete: {type: boolean}
                        situation: {allOf: [{$ref: '#/components/schemas/Situation'}], description: 'That of the leading release, for the stage in the query'}
                        pipeline: {type: string, nullable: true}
                        stage: {type: string, nullable: true}
                        may_promote: {type: boolean, description: Whether the caller can request promotions of its images}
                        kind: {type: string, nullable: true, description: 'Of the newest tag: image, chart, model or artifact'}
                        description: {type: string, nullable: true, description: "The annotation org.opencontainers.image.description of the newest tag, truncated after 200 bytes"}
                        pulls: {type: integer}
                        pulled: {type: string, format: date-time, nullable: true, description: The last pull}
                        may_push: {type: boolean, description: "Whether the caller can currently push, restore and set expiry times here"}
                        may_delete: {type: boolean, description: Whether the caller can currently delete here}
                        may_administer: {type: boolean, description: Whether the caller has the permission admin here}
                        has_earlier_release: {type: boolean, description: 'Only with stage. False if the repository is known to have nothing to roll back to'}
                  folders:
                    type: array
                    description: With folder. The numbers are about the repositories that the caller may pull from and that pass the filters
                    items:
                      type: object
                      required: [name, common, repositories, tags, bytes, pushed, pulls, pulled]
                      properties:
                        name: {type: string}
                        common: {type: string, description: The deepest folder that holds all its repositories}
                        repositories: {type: integer, description: At any depth}
                        tags: {type: integer}
                        bytes: {type: integer, description: Shared content counts in each repository}
                        pushed: {type: string, format: date-time, nullable: true}
                        pulls: {type: integer}
                        pulled: {type: string, format: date-time, nullable: true}
                  stage: {$ref: '#/components/schemas/StageSituation'}
                  pattern: {type: string, description: 'The parameter repositories, if it was given'}
                  last: {type: string, nullable: true, description: Pass this value to get the next page. Null on the last page}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/tags:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
    get:
      summary: List the tags of a repository with their images
      description: Tags that name signatures and other attachments are omitted
      operationId: listTags
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: tag, in: query, description: 'Only this tag, even that of an attachment', schema: {type: string}}
        - {name: featured, in: query, description: 'Only the tag that stands for the repository: that of the head in a promotion-only stage, or else the highest version of a chart, or else the newest', schema: {type: boolean}}
        - {name: history, in: query, description: "With tag, add the tag's history, even if the tag was deleted. n and last then apply to the history", schema: {type: boolean}}
        - {name: q, in: query, description: 'Only tags with this text, in which * stands for any characters', schema: {type: string}}
        - {name: type, in: query, description: 'Only image, or a part of an artifact''s type, such as helm. There may be fewer than n tags before the end: continue with last', schema: {type: string}}
        - {name: order, in: query, description: 'version: the highest first, then tags without a version', schema: {type: string, enum: [newest, name, version], default: newest}}
        - {name: group, in: query, description: 'List each image only once, at the first of its tags that matches, and add tags, tag_count and places. There may be fewer than n entries before the end', schema: {type: string, enum: [image]}}
        - {name: vulnerabilities, in: query, description: 'Add them to each tag. There may be fewer than n tags before the end', schema: {type: string, enum: [counts]}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, description: The `last` field of the previous response, schema: {type: string}}
      responses:
        '200':
          description: The tags
          content:
            application/json:
              schema:
                type: object
                required: [name, tags, last]
                properties:
                  name: {type: string}
                  tags:
                    type: array
                    items:
                      type: object
                      required: [tag, digest, type, since, by, promotion, bytes, platforms, also_in]
                      properties:
                        tag: {type: string}
                        digest: {type: string}
                        type: {type: string, nullable: true, description: 'image, or the artifact''s type'}
                        kind: {type: string, description: 'image, chart, model or artifact'}
                        since: {type: string, format: date-time}
                        pushed: {type: string, format: date-time, nullable: true, description: 'Like since, but for an imported tag the time of its push at the source; null if that is not known'}
                        by: {type: string}
                        promotion: {type: string, nullable: true, description: The promotion that set the tag}
                        ends: {type: string, format: date-time, description: Only if the tag expires}
                        is_quarantined: {type: boolean, description: 'Only if true, and only with group or featured'}
                        is_unlisted: {type: boolean, description: 'Only if true: the tag can be pulled, but tags/list and the Helm index leave it out'}
                        bytes: {type: integer, nullable: true, description: 'Of the image with all platforms; null if a part is missing'}
                        platforms: {type: array, items: {type: string}, description: 'Such as linux/arm64; empty for an image without an index. With group, such an image has that of its config, if that can be read now'}
                        tags:
                          type: array
                          maxItems: 1000
                          description: With group, the tags of the image. The entry's own comes first, and the others by name
                          items:
                            type: object
                            required: [tag, is_match]
                            properties:
                              tag: {type: string}
                              is_match: {type: boolean, description: It has the text q}
                              ends: {type: string, format: date-time, description: Only if the tag expires}
                              is_unlisted: {type: boolean, description: 'Only if true: the tag can be pulled, but tags/list and the Helm index leave it out'}
                        tag_count: {type: integer, description: 'With group, the number of the tags of the image'}
                        places: {type: array, items: {$ref: '#/components/schemas/ImagePlace'}, description: 'With group, the repositories in which the image has a tag and from which the caller may pull, including this one'}
                        vulnerabilities: {$ref: '#/components/schemas/Vulnerabilities'}
                        also_in: {type: array, items: {type: string}, maxItems: 20, description: 'Other tags that name the same image, as REPOSITORY:TAG, in this repository and in others that the caller may pull from'}
                  history:
                    type: array
                    description: The images that the tag has pointed to, newest first
                    items:
                      type: object
                      required: [digest, version, is_present, since, by, promotion, until, deleted_by]
                      properties:
                        digest: {type: string}
                        version: {type: string, nullable: true}
                        is_present: {type: boolean, description: The repository still has the image}
                        since: {type: string, format: date-time}
                        by: {type: string}
                        promotion: {type: string, nullable: true}
                        until: {type: string, format: date-time, nullable: true}
                        deleted_by: {type: string, nullable: true, description: 'Like by; null unless the tag was deleted then'}
                  history_cut_until: {type: string, format: date-time, description: Present only if history up to this time may be missing}
                  last: {type: string, nullable: true, description: Pass this value to get the next page. Null on the last page}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Add a tag to an image in the repository, or move a tag to it
      description: >-
        Checked like a push of the manifest. Requires the actions pull and add, or pull and retag if replaces is set
      operationId: putTag
      tags: [Images]
      x-caisson-right: push
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [tag, digest]
              properties:
                tag: {type: string}
                digest: {type: string}
                replaces: {type: string, description: "The digest that the tag must currently point to. If omitted, the tag must not exist. Otherwise the response is 409"}
      responses:
        '200':
          description: The tag
          content: {application/json: {schema: {type: object, required: [repository, tag, digest]}}}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete a tag and keep its image
      operationId: deleteTag
      tags: [Images]
      x-caisson-right: delete
      parameters:
        - {name: tag, in: query, required: true, schema: {type: string}}
        - {name: digest, in: query, description: Delete the tag only if it points to this image. Otherwise the response is 409, schema: {type: string}}
      responses:
        '204': {description: It is deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/images:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
    delete:
      summary: Delete an image with all its tags
      operationId: deleteImage
      tags: [Images]
      x-caisson-right: delete
      parameters:
        - {name: only, in: query, schema: {type: string, enum: [unused]}, description: 'Delete the image only if `caisson gc run --now --untagged` would. Otherwise `manifests` is 0 in the response'}
        - {name: digest, in: query, required: true, schema: {type: string}}
      responses:
        '200':
          description: What this request has deleted
          content: {application/json: {schema: {$ref: '#/components/schemas/Deletion'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/readme:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
    get:
      summary: Get the README of a repository
      description: >-
        The first layer, of at most 1 MiB, of an attachment whose artifact type is text/plain or contains "markdown" or
        "readme", from the featured tag (see listTags), or else the newest of the last 100 that has one. Otherwise the
        annotation org.opencontainers.image.description of the featured image. For a name that ends in /images, this path is
        that of an image with the tag readme
      operationId: getReadme
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: digest, in: query, description: Only the README of this image, schema: {type: string}}
      responses:
        '200':
          description: The README; empty if there is none
          content: {application/json: {schema: {$ref: '#/components/schemas/Readme'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/content:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
    delete:
      summary: Delete a repository with all its tags, images and blobs
      description: >-
        Each request deletes for a few seconds. Repeat it until is_done is true. Rejected if an image has a lease
      operationId: deleteRepository
      tags: [Images]
      x-caisson-right: delete
      responses:
        '200':
          description: What this request has deleted
          content: {application/json: {schema: {$ref: '#/components/schemas/Deletion'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/images:
    get:
      summary: List the images in a repository, including untagged images
      description: Platforms of an index and attachments are omitted, unless they have a tag of their own
      operationId: listImages
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, required: true, schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, description: The `last` field of the previous response, schema: {type: string}}
      responses:
        '200':
          description: 'The images, by digest. There may be fewer than n before the end: continue with last'
          content:
            application/json:
              schema:
                type: object
                required: [repository, images, last]
                properties:
                  repository: {type: string}
                  images:
                    type: array
                    items:
                      type: object
                      required: [digest, tags, since, by, type, bytes, platforms]
                      properties:
                        tags: {type: array, items: {type: string}, maxItems: 50}
                  last: {type: string, nullable: true, description: Pass this value to get the next page. Null on the last page}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/images/{digest}:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
      - {name: digest, in: path, required: true, schema: {type: string}, description: A digest or a tag}
    get:
      summary: Get the platforms, layers and settings of an image, and its differences from another one
      operationId: getImage
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: platform, in: query, description: 'Such as linux/arm64; default: linux/amd64 if there is one, else the first', schema: {type: string}}
        - {name: vulnerabilities, in: query, description: "Add the counts, or the counts and the list", schema: {type: string, enum: [counts, list]}}
        - {name: advisories, in: query, description: 'With the list of vulnerabilities, add their titles, scores and links', schema: {type: boolean}}
        - {name: last, in: query, description: 'With the list of vulnerabilities, the last of its previous page. Refused if the reports have changed since', schema: {type: string}}
        - {name: compare, in: query, description: 'The image before, as a digest, a tag, or REPOSITORY@DIGEST', schema: {type: string}}
      responses:
        '200':
          description: The image
          content: {application/json: {schema: {$ref: '#/components/schemas/Image'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/images/{digest}/sbom:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
      - {name: digest, in: path, required: true, schema: {type: string}, description: A digest or a tag}
    get:
      summary: Get the package list that one of the registry's scanners has stored for an image
      operationId: getImageSbom
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: platform, in: query, description: Required if an index has several images, schema: {type: string}}
        - {name: scanner, in: query, description: Required if several scanners have scanned the image, schema: {type: string}}
      responses:
        '200':
          description: CycloneDX JSON, compressed with gzip
          content:
            application/gzip: {schema: {type: string, format: binary}}
            application/octet-stream: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/images/{digest}/values:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
      - {name: digest, in: path, required: true, schema: {type: string}, description: A digest or a tag}
    get:
      summary: Get the values.yaml of a Helm chart
      description: The chart's archive may have up to 4 MiB. 404 if it is not a chart, or has no values.yaml of its own
      operationId: getChartValues
      tags: [Images]
      x-caisson-right: pull
      responses:
        '200':
          description: The file
          content:
            application/json:
              schema:
                type: object
                required: [text, is_cut]
                properties:
                  text: {type: string}
                  is_cut: {type: boolean, description: The file is longer than these first 1 MiB}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/images/{digest}/attachments:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
      - {name: digest, in: path, required: true, schema: {type: string}, description: A digest or a tag}
    get:
      summary: List the SBOMs, provenance, signatures and other attachments of an image
      description: >-
        Each layer of its referrers, of cosign's tags and of BuildKit's attestations, and the packages that each scanner found.
        This call verifies nothing: a promotion does, when a gate needs it
      operationId: listAttachments
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: platform, in: query, description: 'As the image names it; leaves out the attachments of its other platforms', schema: {type: string}}
      responses:
        '200':
          description: At most 200
          content:
            application/json:
              schema:
                type: object
                required: [attachments, is_cut]
                properties:
                  attachments: {type: array, items: {$ref: '#/components/schemas/Attachment'}}
                  is_cut: {type: boolean, description: 'There are more, or some cannot be loaded now'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/images/{digest}/attachments/{attachment}:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
      - {name: digest, in: path, required: true, schema: {type: string}, description: A digest or a tag}
      - {name: attachment, in: path, required: true, schema: {type: string}, description: Its id in the list}
    get:
      summary: Get the packages of an SBOM, the build and inputs of a provenance, or the advisories of a scan report
      description: >-
        Reads SPDX 2 and CycloneDX in JSON, and SLSA provenance 0.2 and 1, up to 60 MiB. 429 if too many requests are waiting for the node to read documents
      operationId: getAttachment
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: platform, in: query, description: 'As the image names it; leaves out the attachments of its other platforms', schema: {type: string}}
        - {name: q, in: query, description: 'Only items with this text in a member, ignoring case', schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 10000}}
        - {name: last, in: query, description: The `last` field of the previous response, schema: {type: string}}
      responses:
        '200':
          description: The attachment, with its content or a problem
          content: {application/json: {schema: {$ref: '#/components/schemas/Attachment'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/images/{digest}/attachments/{attachment}/document:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
      - {name: digest, in: path, required: true, schema: {type: string}, description: A digest or a tag}
      - {name: attachment, in: path, required: true, schema: {type: string}, description: The digest of its layer}
    get:
      summary: Download the document in an attachment, such as an SBOM, without its envelope
      description: >-
        The predicate of an in-toto statement about the image, or else the layer's own JSON, up to 60 MiB. No signature is verified. The layer as it was pushed is a blob of the repository
      operationId: getAttachmentDocument
      tags: [Images]
      x-caisson-right: pull
      responses:
        '200':
          description: The document
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/usage:
    get:
      summary: Get the space that repositories use, both exclusive and shared
      description: >-
        Counting examines every blob, so a response can have fewer than n repositories, or none. Continue with last
      operationId: getUsage
      tags: [Images]
      x-caisson-right: audit
      parameters:
        - {name: repositories, in: query, description: 'A pattern such as dev/**; default: all', schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, description: The `last` field of the previous response, schema: {type: string}}
      responses:
        '200':
          description: The repositories, by name
          content:
            application/json:
              schema:
                type: object
                required: [repositories, last]
                properties:
                  repositories:
                    type: array
                    items:
                      type: object
                      required: [name, bytes, alone, together, tags, pushed, pulled]
                      properties:
                        name: {type: string}
                        bytes: {type: integer, description: The size of all its content}
                        alone: {type: integer, description: Content that no other repository has}
                        together: {type: integer, description: "Content that exists only in repositories that match the pattern, counted in the first of them. The sum is the content that no repository outside the pattern has"}
                        tags: {type: integer}
                        pushed: {type: string, format: date-time, nullable: true, description: The last push of a new image}
                        pulled: {type: string, format: date-time, nullable: true, description: 'The last pull, as known within an hour'}
                  last: {type: string, nullable: true, description: Pass this value to get the next page. Null on the last page}
        default: {$ref: '#/components/responses/Errors'}
  /helm/index.yaml:
    get:
      summary: List the Helm charts that the caller may pull
      description: 'For `helm repo add`. A chart has its 1000 newest versions. Public charts need no login'
      operationId: getCharts
      tags: [Images]
      x-caisson-right: pull
      responses:
        '200':
          description: An index whose charts have addresses with oci://
          content:
            application/yaml: {schema: {type: object}}
            application/octet-stream: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Errors'}
  /helm/{name}/index.yaml:
    parameters:
      - {name: name, in: path, required: true, description: 'A repository, or the common prefix of several: team/charts', schema: {type: string}}
    get:
      summary: List the Helm charts of one repository and those below it
      description: 'The name may be a virtual repository, or a name in one. Of a remote, only cached charts are listed'
      operationId: getChartsOf
      tags: [Images]
      x-caisson-right: pull
      responses:
        '200':
          description: The index
          content:
            application/yaml: {schema: {type: object}}
            application/octet-stream: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/caches:
    get:
      summary: List build caches and their usage
      operationId: getCaches
      tags: [Storage]
      x-caisson-right: audit
      responses:
        '200':
          description: The caches
          content:
            application/json:
              schema:
                type: object
                required: [caches]
                properties:
                  caches:
                    type: array
                    items:
                      type: object
                      required: [repositories, max_bytes, bytes, tags, since]
                      properties:
                        repositories: {type: string}
                        max_bytes: {type: integer}
                        max_tags: {type: integer, nullable: true, description: From the quota with the same pattern}
                        bytes: {type: integer}
                        tags: {type: integer}
                        since: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Turn the repositories that match a pattern into build caches, or change their size limit
      description: >-
        A cache's content is stored as a single copy. When a cache is full, its least recently used images are evicted.
        Repositories of pipelines and remotes never become caches
      operationId: putCache
      tags: [Storage]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repositories, max_bytes]
              properties:
                repositories: {type: string}
                max_bytes: {allOf: [{$ref: '#/components/schemas/Size'}], description: The limit for all matching repositories together}
                force: {type: boolean, description: Proceed even if matching repositories already exist}
      responses:
        '200':
          description: The cache
          content:
            application/json:
              schema: {type: object, required: [repositories, max_bytes]}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Turn build caches back into ordinary repositories
      operationId: deleteCache
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: repositories, in: query, required: true, schema: {type: string}}
      responses:
        '204': {description: The repositories are no longer caches}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/renames:
    post:
      summary: Rename a repository
      description: >-
        The repository's tags and images move atomically. The response waits up to ten seconds for a long history to
        move
      operationId: renameRepository
      tags: [Images]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [from, to]
              properties:
                from: {type: string}
                to: {type: string}
                alias_for: {type: string, description: "How long the old name continues to work, with a Warning header, such as 90d. By default, it stops working at once"}
      responses:
        '200':
          description: The repository was renamed
          content:
            application/json:
              schema: {type: object, required: [from, to]}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/aliases:
    get:
      summary: List aliases (old repository names that still work)
      operationId: getAliases
      tags: [Images]
      x-caisson-right: audit
      responses:
        '200':
          description: The old names
          content:
            application/json:
              schema:
                type: object
                required: [aliases]
                properties:
                  aliases:
                    type: array
                    items:
                      type: object
                      required: [name, repository, until]
                      properties:
                        name: {type: string}
                        repository: {type: string}
                        until: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove an alias
      operationId: deleteAlias
      tags: [Images]
      x-caisson-right: admin
      parameters:
        - {name: name, in: query, required: true, schema: {type: string}}
      responses:
        '204': {description: The old name no longer works}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/overlaps:
    get:
      summary: List the virtual repositories, remotes and aliases that overlap a promotion-only stage
      description: >-
        Overlaps exist only in data from earlier versions, and the stage takes precedence. At most 1,000 are listed
      operationId: getOverlaps
      tags: [Images]
      x-caisson-right: audit
      responses:
        '200':
          description: The overlaps
          content:
            application/json:
              schema:
                type: object
                required: [overlaps]
                properties:
                  overlaps:
                    type: array
                    items:
                      type: object
                      required: [kind, name, pipeline, stage, repositories, remedy]
                      properties:
                        kind: {type: string, description: 'virtual repository, remote or alias'}
                        name: {type: string}
                        pipeline: {type: string}
                        stage: {type: string}
                        repositories: {type: string, description: The pattern of the stage}
                        remedy: {type: string, description: The command that removes the overlap}
                  reserved:
                    description: Repositories below a promotion-only stage, which accept no more content
                    type: array
                    items:
                      type: object
                      required: [name, pipeline, stage, repositories]
                      properties:
                        name: {type: string}
                        pipeline: {type: string}
                        stage: {type: string}
                        repositories: {type: string, description: The pattern of the stage}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/channels:
    get:
      summary: List the channels of a repository in a stage, with their releases
      operationId: listChannels
      tags: [Stages]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, required: true, description: 'Returns 404 if it is in no stage', schema: {type: string}}
        - {name: channel, in: query, description: 'Only this channel. Returns 404 if it has no releases', schema: {type: string}}
        - {name: n, in: query, description: The most releases of each channel, schema: {type: integer, default: 20, maximum: 100}}
        - {name: last, in: query, description: "With channel, its member last in the previous response", schema: {type: string}}
      responses:
        '200':
          description: The main channel, and then at most 64 others, the most recently moved first
          content:
            application/json:
              schema:
                type: object
                required: [channels, is_incomplete]
                properties:
                  is_incomplete: {type: boolean, description: There may be further channels}
                  channels:
                    type: array
                    items:
                      type: object
                      required: [name, is_main, head, serves, releases, last]
                      properties:
                        name: {type: string, description: 'Its tag, or - for a main channel without a tag'}
                        is_main: {type: boolean}
                        head: {allOf: [{$ref: '#/components/schemas/RecordedRelease'}], nullable: true}
                        serves: {type: string, nullable: true, description: 'The digest that its tag points to. It is not that of the head if a rollback had no release to move the tag to'}
                        releases: {type: array, description: From the top down, items: {$ref: '#/components/schemas/RecordedRelease'}}
                        last: {$ref: '#/components/schemas/NextPage'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/withdrawals:
    get:
      summary: List the withdrawn releases of a repository in a stage
      description: A page may be short or empty, so continue until last is null
      operationId: listWithdrawals
      tags: [Stages]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, required: true, description: 'Returns 404 if it is in no stage', schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, default: 20, maximum: 100}}
        - {$ref: '#/components/parameters/pageAfter'}
      responses:
        '200':
          description: The release that entered last comes first
          content:
            application/json:
              schema:
                type: object
                required: [releases, last]
                properties:
                  releases: {type: array, items: {$ref: '#/components/schemas/RecordedRelease'}}
                  last: {$ref: '#/components/schemas/NextPage'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/withdrawn-tags:
    get:
      summary: List the withdrawn images that a channel still serves, or whose tags are still listed
      description: >-
        Only withdrawals from before version 0.12 leave tags in the list. Urgent images come first. At most 100 of them
        are listed, and 100 others. The list is empty until all nodes are upgraded
      operationId: getWithdrawnTags
      tags: [Images]
      x-caisson-right: admin
      responses:
        '200':
          description: The images
          content:
            application/json:
              schema:
                type: object
                required: [images, count, is_cut, is_migrating]
                properties:
                  images:
                    type: array
                    items:
                      type: object
                      required: [repository, digest, name, listed, channels, is_urgent]
                      properties:
                        repository: {type: string}
                        digest: {type: string}
                        name: {type: [string, 'null'], description: A listed tag that has named only this image}
                        listed: {type: array, items: {type: string}, description: At most 16 of its tags in the tag list}
                        channels: {type: array, items: {type: string}}
                        is_urgent: {type: boolean, description: 'A channel serves it, its version is higher than the head''s, or the head is older than the withdrawal'}
                  count: {type: integer, description: How many were found}
                  is_cut: {type: boolean, description: 'The search stopped, because it would take too long'}
                  is_migrating: {type: boolean, description: 'An upgrade is still recording earlier releases, so images may be missing'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/unmatched-patterns:
    get:
      summary: List the repository patterns in settings that are probably mistakes
      description: Protective settings that can never match come first. At most 1,000 of them are listed, and 1,000 others
      operationId: getUnmatchedPatterns
      tags: [Settings]
      x-caisson-right: admin
      responses:
        '200':
          description: The patterns
          content:
            application/json:
              schema:
                type: object
                required: [patterns, omitted, unchecked]
                properties:
                  patterns:
                    type: array
                    items:
                      type: object
                      required: [kind, name, setting, pattern, can_match, protective, message]
                      properties:
                        kind: {type: string, description: 'A list of /api/v1/config, holds or read-only'}
                        name: {type: string}
                        setting: {type: string, description: The setting in words}
                        pattern: {type: string}
                        can_match: {type: boolean, description: A repository that is pushed later can match it}
                        protective: {type: boolean}
                        message: {type: string}
                  omitted: {type: integer, description: How many more there are}
                  unchecked: {type: integer, description: 'How many can match, but were not compared with the repositories, because that would take too long'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/search:
    get:
      summary: Find images by repository, tag, digest, commit or vulnerability
      operationId: search
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: q, in: query, required: true, description: 'A part of a repository''s name, or of an old name that still works; a part of a tag, also as REPOSITORY:TAG, with a host or without the folders; several words, each a part of the name or the tag, in any letter case and with * for any characters; at least 6 digits of a digest or a commit; the id of a vulnerability', schema: {type: string, minLength: 2, maxLength: 300}}
        - {name: n, in: query, description: Maximum number of results of each kind, schema: {type: integer, default: 20, maximum: 100}}
      responses:
        '200':
          description: The matches that the caller may see
          content:
            application/json:
              schema:
                type: object
                required: [repositories, tags, images, vulnerabilities, is_cut]
                properties:
                  repositories: {type: array, items: {type: string}}
                  tags:
                    type: array
                    items: {type: object, required: [repository, tag, digest, since]}
                  images:
                    type: array
                    description: By digest or commit
                    items:
                      type: object
                      required: [repository, digest, tags, commit]
                      properties:
                        repository: {type: string}
                        digest: {type: string}
                        tags: {type: array, items: {type: string}}
                        commit: {type: string, nullable: true}
                  vulnerabilities: {type: array, items: {$ref: '#/components/schemas/Finding'}}
                  is_cut: {type: boolean, description: There is more}
                  coverage: {$ref: '#/components/schemas/SearchCoverage'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/findings:
    get:
      summary: List the images in which a vulnerability or a package was found
      description: >-
        From the results of the registry's scanners, and the scan reports that were verified with the keys of a
        pipeline. Reports without a trusted signature are not read. Pages go by digest; each is sorted by rank.
      operationId: listFindings
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: cve, in: query, description: 'One whole id such as CVE-2026-1111 or GHSA-..., without wildcards', schema: {type: string}}
        - {name: package, in: query, description: 'Its name as the scanner has it, or a package URL, without wildcards; this or cve is needed', schema: {type: string}}
        - {name: match, in: query, description: 'part: package is any part of a name, in any letter case', schema: {type: string, enum: [exact, part], default: exact}}
        - {name: repository, in: query, description: Search only this one, schema: {type: string}}
        - name: installed
          in: query
          description: >-
            With package alone: also list the versions without a known vulnerability, from the package lists of the
            registry's scanners. The group of a Java package may then be omitted
          schema: {type: boolean, default: false}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, description: The `last` field of the previous response, schema: {type: string}}
      responses:
        '200':
          description: >-
            The images that the caller may pull. There may be fewer than n before the end: continue with last
          content:
            application/json:
              schema:
                type: object
                required: [findings, last]
                properties:
                  findings: {type: array, items: {$ref: '#/components/schemas/Finding'}}
                  coverage: {$ref: '#/components/schemas/SearchCoverage'}
                  last: {type: string, nullable: true, description: Pass this value to get the next page. Null on the last page}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/candidates:
    get:
      summary: List the candidates of a pipeline and their progress
      operationId: listCandidates
      tags: [Promotions]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, required: true, schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, maximum: 1000}}
        - {name: last, in: query, schema: {type: string}, description: Only candidates after this id}
      responses:
        '200':
          description: The candidates, ordered by id
          content:
            application/json:
              schema:
                type: object
                required: [candidates]
                properties:
                  candidates: {type: array, items: {$ref: '#/components/schemas/Candidate'}}
                  last: {$ref: '#/components/schemas/NextPage'}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Create a candidate (a set of images to promote together)
      operationId: createCandidate
      tags: [Promotions]
      x-caisson-right: promote
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [pipeline, items]
              properties:
                pipeline: {type: string}
                name: {type: string, maxLength: 64}
                items:
                  type: array
                  minItems: 1
                  maxItems: 200
                  items:
                    type: object
                    required: [repo]
                    properties: {repo: {type: string}, tag: {type: string}, digest: {type: string}}
      responses:
        '201':
          description: The candidate's id
          content: {application/json: {schema: {type: object, required: [id]}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/candidates/{candidate}:
    get:
      summary: Get a candidate and the locations of its images
      operationId: getCandidate
      tags: [Promotions]
      x-caisson-right: pull
      parameters:
        - {name: candidate, in: path, required: true, schema: {type: string}}
        - {name: pipeline, in: query, required: true, schema: {type: string}}
      responses:
        '200':
          description: The candidate
          content: {application/json: {schema: {$ref: '#/components/schemas/Candidate'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/environments/{stage}:
    parameters:
      - {name: stage, in: path, required: true, schema: {type: string}}
    get:
      summary: Get the content of a stage, now or at an earlier time
      operationId: getEnvironment
      tags: [Stages]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, required: true, schema: {type: string}}
        - {name: revision, in: query, schema: {type: integer}}
        - {name: index, in: query, schema: {type: integer}}
        - {name: at, in: query, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: changed, in: query, schema: {type: boolean}, description: Only tags that now point to another image or have been deleted}
        - {name: repository, in: query, schema: {type: string}, description: Only this repository of the stage. Returns 404 if the stage has no such repository}
        - {name: versions, in: query, schema: {type: boolean}, description: 'Add the version of its image to each tag, and its state as release (the schema ReleaseState)'}
        - name: rollback
          in: query
          schema: {type: boolean}
          description: >-
            Only the tags that a rollback to that time restores: the items for a promotion of the kind rollback. 404 if
            the stage no longer has one of their images.
        - {name: delete_tags, in: query, schema: {type: boolean}, description: 'With rollback: also list all tags that are newer than that time'}
        - {name: choose, in: query, schema: {type: boolean}, description: 'With rollback: add choice to the response. Without revision, preview the rollback of the last change, or of release'}
        - {name: release, in: query, schema: {type: string}, description: 'With choose and repository: the bad release, as a tag, a digest, or the start of a digest with its algorithm. Other releases stay as they are. The repository need not exist'}
        - {name: idempotency_key, in: query, schema: {type: string, maxLength: 128}, description: 'With choose: first look for a promotion that the caller requested with this Idempotency-Key'}
        - {$ref: '#/components/parameters/pageSize'}
        - {$ref: '#/components/parameters/pageAfter'}
      responses:
        '200':
          description: >-
            The repositories and their tags. Pages count tags, so the next one may continue a repository; it shows the
            stage as the first page did.
          content:
            application/json:
              schema:
                type: object
                required: [pipeline, stage, revision, raft_index, is_changed_only, repositories]
                properties:
                  last: {$ref: '#/components/schemas/NextPage'}
                  revision: {type: integer, description: 'The latest revision of the stage, also for an earlier time'}
                  is_changed_only: {type: boolean, description: As requested by changed or rollback}
                  repositories: {type: array, items: {$ref: '#/components/schemas/RepositoryTags'}}
                  choice:
                    type: object
                    description: Only with choose. There is a preview only if the outcome is possible
                    required: [outcome, revision, repository, promotions]
                    properties:
                      outcome:
                        type: string
                        enum: [possible, first, absent, withdrawn, replaced, moving_tag, repeated, key_used]
                        description: >-
                          first: nothing came before. absent, withdrawn: the state of the release. replaced: it was
                          replaced, and its image is deleted.
                          moving_tag: the release needs a tag that has never moved, or a digest. repeated, key_used: the key was
                          used for this request, or for another one. Reasons are not compared.
                      revision: {type: integer, description: 'The revision to go back to. 0 unless the outcome is possible; with is_predicted, it can be 0 then too'}
                      is_predicted: {type: boolean, description: 'The request only has to say what is bad. The preview shows what it would do now, and the commit decides the heads'}
                      name: {type: string, description: 'Only for a named release that the stage has had. Send it as release in withdraw'}
                      still_served:
                        type: array
                        description: 'Only with release. The channels that now serve the image that the name first brought. After the commit, ask again: the rollback has succeeded if there is none'
                        items:
                          type: object
                          required: [channel, release]
                          properties:
                            channel: {type: string, nullable: true, description: Null for a main channel without a tag}
                            release: {type: string, nullable: true, description: 'The name of its head. Null if it has none, and its tag has not moved'}
                      repository: {type: string, nullable: true, description: The full name of the repository}
                      promotions: {type: array, description: The promotions that were requested with the key, items: {type: string}}
                      digest: {type: string, description: 'Of the release, if it is known'}
                      tags: {type: array, description: The tags that the release has, items: {type: string}}
                      waiting: {type: array, description: The open promotions that would bring the release, items: {type: string}}
                  rollback:
                    type: object
                    description: On the first page, if requested; what the rollback does not change, and what it does to releases
                    required: [newer, left, has_hidden]
                    properties:
                      newer: {$ref: '#/components/schemas/SomeTags'}
                      left: {$ref: '#/components/schemas/SomeTags'}
                      barred: {$ref: '#/components/schemas/SomeTags'}
                      has_hidden: {type: boolean, description: Repositories that the caller may not pull from have changed}
                      releases:
                        type: object
                        required: [restored, withdrawn, stops, holds_automatic, preview_index]
                        properties:
                          restored: {type: array, description: Send these as items, items: {$ref: '#/components/schemas/ReleaseImage'}}
                          withdrawn: {type: array, description: Send these in withdraw, items: {$ref: '#/components/schemas/ReleaseImage'}}
                          newer_tags: {type: array, description: Only with delete_tags, items: {$ref: '#/components/schemas/ReleaseImage'}}
                          stops: {type: array, description: The open promotions that the withdrawals would stop, items: {type: string}}
                          holds_automatic: {type: boolean, description: The rollback would hold automatic promotions}
                          preview_index: {type: integer, description: Send this with the request}
                          revision_is_chosen: {type: boolean, description: 'The query named the revision. Send this with the request'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/environments/{stage}/changes:
    parameters:
      - {name: stage, in: path, required: true, schema: {type: string}}
    get:
      summary: List the services whose current release differs from that in another stage
      operationId: getEnvironmentChanges
      tags: [Stages]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, required: true, schema: {type: string}}
        - {name: from, in: query, required: true, schema: {type: string}, description: The stage with the new images}
        - {name: repository, in: query, schema: {type: string}, description: 'Only this service, with its findings and packages: a repository of either stage, or its name on the board'}
        - {name: repositories, in: query, schema: {type: string}, description: Only services whose repository in either stage matches this pattern}
        - {$ref: '#/components/parameters/pageSize'}
        - {$ref: '#/components/parameters/pageAfter'}
      responses:
        '200':
          description: One row for each service. A page never has only a part of a release set that was promoted meanwhile
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ServiceChanges'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/environments/{stage}/history:
    parameters:
      - {name: stage, in: path, required: true, schema: {type: string}}
    get:
      summary: List the revisions of a stage, newest first
      operationId: getEnvironmentHistory
      tags: [Stages]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, required: true, schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, maximum: 500}}
        - {name: before, in: query, schema: {type: integer}, description: Only earlier revisions}
        - {name: at, in: query, schema: {$ref: '#/components/schemas/PastTime'}, description: 'Only revisions up to this time, unless before is given'}
      responses:
        '200':
          description: The changes in each revision, with time and promotion
          content:
            application/json:
              schema:
                type: object
                required: [pipeline, stage, revisions]
                properties:
                  last: {type: integer, nullable: true, description: 'For the next page, as its parameter before; null at the end'}
                  cut_until: {type: string, description: "Up to this time, promotions whose images were deleted have been removed from the history"}
                  revisions:
                    type: array
                    items:
                      type: object
                      required: [revision, promotion, kind, time, requester, committer, raft_index, moved, approvals, overrides]
                      properties:
                        may_roll_back: {type: boolean, description: A later revision has changed a repository that the caller may roll back}
                        changed_releases:
                          type: object
                          description: The repositories whose releases changed. A follow-up brought further tags of the release before it
                          additionalProperties: {type: string, enum: [change, follow_up]}
                        withdrawn: {type: array, items: {$ref: '#/components/schemas/ReleaseImage'}}
                        deleted_tags: {type: array, items: {$ref: '#/components/schemas/ReleaseImage'}}
                        approvals:
                          type: array
                          description: Those of the plan that was committed
                          items: {type: object, required: [actor, comment, time]}
                        overrides:
                          type: array
                          description: Those of the plan that was committed
                          items: {type: object, required: [actor, gates, reason, time]}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/environments/{stage}/images:
    parameters:
      - {name: stage, in: path, required: true, schema: {type: string}}
    get:
      summary: List the current images of a stage, with their vulnerabilities and evidence gates
      description: >-
        These are the current releases, the highest version that is not withdrawn, and the images with a channel or a lease.
        The filters also list all unknown images. A page may be short or empty, so continue until last is null.
      operationId: listEnvironmentImages
      tags: [Stages]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, required: true, schema: {type: string}}
        - {name: severity, in: query, schema: {type: string, enum: [critical, high, medium, low, unknown]}, description: 'Only images with findings of this severity or higher, which are then listed'}
        - {name: failing, in: query, schema: {type: boolean}, description: 'Only images that would not pass the evidence gates today, even gates that only warn'}
        - {name: all, in: query, schema: {type: boolean}, description: Also all other images that have a tag}
        - {name: summary, in: query, schema: {type: boolean}, description: 'Only count the images, and list none'}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, schema: {type: string}}
      responses:
        '200':
          description: Images by repository and digest
          content:
            application/json:
              schema:
                type: object
                required: [pipeline, stage, evidence_gates, images, totals, last]
                properties:
                  pipeline: {type: string}
                  stage: {type: string}
                  evidence_gates: {type: array, items: {type: string}, description: The ids of the gates that were evaluated}
                  images: {type: array, items: {$ref: '#/components/schemas/StageImage'}}
                  totals:
                    type: object
                    description: Numbers of images that this page has checked, before the filters. Add up all pages
                    required: [images, failing, unknown, unreadable, with_critical, with_high, with_medium, with_low, with_unknown]
                    properties:
                      not_checked: {type: integer, description: 'Tagged images that are not current, among the first 10000 tags of each repository'}
                      incomplete: {type: integer, description: 'Repositories whose list of current releases is incomplete. All their tagged images are checked'}
                      warned: {type: integer, description: Images that fail a gate which only warns}
                      severe: {type: integer, description: Images with a finding of the requested severity or higher}
                      unrated: {type: integer, description: 'With severity, the other images that have unrated findings'}
                      hidden: {type: integer, description: '1 if repositories that the caller may not pull were left out, otherwise 0'}
                    additionalProperties: {type: integer}
                  last: {type: string, nullable: true}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/environments/{stage}/report:
    parameters:
      - {name: stage, in: path, required: true, schema: {type: string}}
    get:
      summary: Get one signed page of the report of a stage's releases
      description: >-
        A JSON list of all pages, in order, is the file that `caisson stage verify` reads. Releases that the caller may
        not see in full, or that were removed from the history, are listed as gaps.
      operationId: getEnvironmentReport
      tags: [Stages]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, required: true, schema: {type: string}}
        - {name: since, in: query, schema: {type: string}, description: 'Required for the first page: a date, a time, or a duration ago'}
        - {name: until, in: query, schema: {type: string}, description: 'Only releases before this time; the default is now'}
        - {name: after, in: query, schema: {type: string}, description: 'The field next of the previous page, which also determines the period'}
        - {name: html, in: query, schema: {type: boolean}, description: Also return the page as HTML}
      responses:
        '200':
          description: About 256 KiB of releases
          content:
            application/json:
              schema:
                type: object
                required: [page, next]
                properties:
                  page:
                    type: object
                    description: 'A DSSE envelope with an in-toto statement of the type urn:caisson:stage-report:v1'
                    required: [payloadType, payload, signatures]
                    properties:
                      payload: {type: string}
                      signatures: {type: array, items: {type: object, required: [keyid, sig]}}
                  next: {type: string, nullable: true, description: 'For the next page, as its parameter after; null at the end'}
                  totals:
                    type: object
                    description: Only with the last page, whose statement has the same totals
                    required: [releases, abridged, cut, hidden, unguarded, is_complete]
                    properties:
                      is_complete: {type: boolean, description: Every release of the period is listed}
                      checks_lost: {type: integer, description: 'Checks whose report is no longer known. They make the report incomplete, too.'}
                      pipeline_changes: {type: integer}
                  html: {type: string, description: 'The texts of all pages, in order, form one document'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/environments/{stage}/lock:
    parameters:
      - {name: stage, in: path, required: true, schema: {type: string}}
    get:
      summary: Get the digests in a stage for deployment, from one snapshot of the state
      operationId: getEnvironmentLock
      tags: [Stages]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, required: true, schema: {type: string}}
        - {name: format, in: query, schema: {type: string, enum: [json, env, kustomize, helm]}}
        - {name: tag, in: query, schema: {type: string}, description: "Pin this channel or tag (default: the head of the main channel)"}
        - {name: leading, in: query, schema: {type: boolean}, description: "Has no effect, because the head of the main channel is the default"}
        - {name: partial, in: query, schema: {type: boolean}, description: "Omit the repositories that cannot be pinned, and list them in warnings"}
        - {name: versions, in: query, schema: {type: boolean}, description: "Add the version of each image, by the tags that it has now, and how it arrived"}
        - {name: quarantined, in: query, schema: {type: boolean}, description: "Also pin images that are in quarantine now, to read what a stage had"}
        - {name: charts, in: query, schema: {type: boolean, default: true}, description: "Set to false to omit Helm charts. The format helm always omits them"}
        - {name: registry, in: query, schema: {type: string}, description: "Registry for the image names (default: the Host of the request)"}
        - {name: revision, in: query, schema: {type: integer}}
        - {name: index, in: query, schema: {type: integer}}
        - {name: at, in: query, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: n, in: query, schema: {type: integer, default: 10000, maximum: 10000}, description: The first images only}
      responses:
        '200':
          description: One image per repository. Without partial, the response is 409 if a repository cannot be pinned
          content:
            application/json:
              schema:
                type: object
                required: [pipeline, stage, revision, raft_index, registry, images]
                properties:
                  revision: {type: integer, nullable: true, description: "The revision at the requested time, or null if it was removed from the history"}
                  leading: {type: boolean, description: True without tag}
                  is_complete: {type: boolean, description: False if partial has left out a repository}
                  warnings:
                    type: array
                    description: With partial, one for each repository that cannot be pinned
                    items:
                      type: object
                      required: [repository, code, message]
                      properties: {code: {type: string, enum: [NO_TAG, WITHDRAWN, QUARANTINED]}}
                  images:
                    type: array
                    items:
                      type: object
                      required: [name, repository, tag, digest]
                      properties:
                        version: {$ref: '#/components/schemas/Version'}
                        since: {type: string, format: date-time}
                        by: {type: string}
                        promotion: {type: string, description: 'This and approvers are absent after a push, or if the history was cut'}
                        approvers: {type: array, items: {type: string}}
            application/yaml: {schema: {type: object}}
            text/plain: {schema: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/digests:
    get:
      summary: Find images by digest prefix
      operationId: findDigests
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: prefix, in: query, required: true, description: 'At least 6 digits, with or without sha256:', schema: {type: string}}
        - {name: repository, in: query, description: Only in this one, schema: {type: string}}
        - {name: deleted, in: query, description: 'With repository: also images that can be restored', schema: {type: boolean}}
      responses:
        '200':
          description: Up to 20 matches that the caller may pull, one for each repository of an image
          content:
            application/json:
              schema:
                type: object
                required: [images, digests, is_cut]
                properties:
                  images:
                    type: array
                    items: {type: object, required: [repository, digest]}
                  digests: {type: integer, description: "The number of different digests that match. If the list is truncated, only the value 1 is exact"}
                  is_cut: {type: boolean, description: There are more}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/digests/{digest}:
    parameters:
      - {name: digest, in: path, required: true, schema: {type: string}}
    get:
      summary: Get a digest's current and earlier locations, check reports and promotions
      operationId: getDigest
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, schema: {type: string}, description: Add the situation of the image in this repository}
      responses:
        '200':
          description: The digest in the repositories that the caller may pull from
          content:
            application/json:
              schema:
                type: object
                required: [digest, size, repositories, residence, promotions, statuses, holds, evidence, origins, followed]
                properties:
                  is_complete: {type: boolean, description: False if there are too many tags or repositories to list}
                  situation: {$ref: '#/components/schemas/Situation'}
                  releases:
                    type: array
                    description: Its state in each repository of a stage where it has or had a tag
                    items: {allOf: [{$ref: '#/components/schemas/ReleaseState'}, {type: object, required: [repository, pipeline, stage]}]}
                  leases:
                    type: array
                    description: Where it runs, or for an index one of its platforms; at most 1,000
                    items: {type: object, required: [repository, digest, holder, until]}
                  followed:
                    type: array
                    description: Promotions in clusters that mirrors follow, by their signed receipts
                    items:
                      type: object
                      required: [promotion, remote, cluster, key, known_key, pipeline, to, requester, reason, committed, approvals]
                      properties:
                        promotion: {type: string, description: Its receipt can be requested from this registry}
                        remote: {type: string}
                        key: {type: string, description: The public key that signed the receipt}
                        known_key: {type: string, nullable: true, description: "The cluster's name, if an administrator has added its key"}
                        approvals: {type: array, items: {type: object, required: [actor, decision, comment, time]}}
                  origins:
                    type: array
                    description: The jobs that pushed it, as their issuers' tokens describe them
                    items: {$ref: '#/components/schemas/Origin'}
                  repositories: {type: array, items: {type: string}}
                  residence:
                    type: array
                    items:
                      type: object
                      required: [repository, stage, tag, from, to, by, promotion]
                  platform_statuses: {$ref: '#/components/schemas/PlatformStatuses'}
                  is_platform_statuses_cut: {type: boolean, description: There may be more reports about its images}
                  platform_evidence:
                    type: array
                    description: For an index, those of its images that have attachments
                    items:
                      type: object
                      required: [image, platform, evidence]
                      properties:
                        image: {type: string, description: Its digest}
                        platform: {type: string, nullable: true, description: As the index states it}
                        evidence:
                          type: array
                          description: Like the evidence of the digest itself
                          items: {type: object, required: [evidence, pipeline, state]}
                  is_platform_evidence_cut:
                    type: boolean
                    description: "Some images are omitted: the search ends after about 2,000 manifests and attachments"
                  evidence:
                    type: array
                    description: Attachments, as verified with the keys of each pipeline
                    items:
                      type: object
                      required: [evidence, pipeline, state]
                      properties:
                        state: {type: string, enum: [verified, unsigned, refused, not looked at]}
                        is_unchecked: {type: boolean, description: Present if the state is refused only because the pipeline has no signing key and no root}
                        vulnerabilities: {$ref: '#/components/schemas/Severities'}
                        result: {type: string, description: 'Of a test or a review, such as FAILED'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}/receipt:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      summary: Get the signed receipt of a committed promotion
      operationId: getReceipt
      tags: [Promotions]
      x-caisson-right: pull
      responses:
        '200':
          description: A DSSE envelope; keyid is the cluster's Ed25519 public key in hex
          content:
            application/json:
              schema:
                type: object
                required: [payloadType, payload, signatures]
                properties:
                  payload: {type: string}
                  signatures: {type: array, items: {type: object, required: [keyid, sig]}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}/changes:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      summary: Compare the images of a promotion with those that they replace
      description: >-
        An image is compared with the one that its tags leave, or else with the release that it succeeds. A hotfix that
        stands beside the other releases is new. If a rollback only withdraws releases from a repository, the row compares
        the leading releases before and after it, or else has a withdrawn release and no image after it. The
        vulnerabilities come from the current scans. A promotion of one image always has findings and packages.
      operationId: getPromotionChanges
      tags: [Promotions]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, schema: {type: string}, description: 'Only this service, with its findings and packages: a repository of either stage, or its name on the board'}
      responses:
        '200':
          description: One row for each image that the caller may see
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ServiceChanges'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}/scans:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      summary: Get the scan evidence of a committed promotion
      operationId: getPromotionScans
      tags: [Promotions]
      x-caisson-right: pull
      responses:
        '200':
          description: One entry for each vulnerabilities gate, image and platform
          content:
            application/json:
              schema:
                type: object
                required: [scans, scans_omitted]
                properties:
                  scans:
                    type: array
                    items: {type: object, required: [gate, repository, image, digest, platform, result, reports, exceptions, exceptions_omitted]}
                  scans_omitted: {type: integer, description: The number of entries that were too many to keep}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}/findings:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      summary: Get a full scan result that a committed promotion keeps
      operationId: getPromotionFindings
      tags: [Promotions]
      x-caisson-right: pull
      parameters:
        - {name: digest, in: query, required: true, schema: {type: string}, description: The findings of a report in its scan evidence}
      responses:
        '200':
          description: The bytes that have this digest
          content:
            application/json:
              schema: {type: object}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/diff:
    get:
      summary: Compare the tags of two stages
      operationId: getDiff
      tags: [Stages]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, required: true, schema: {type: string}}
        - {name: from, in: query, required: true, schema: {type: string}}
        - {name: to, in: query, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/pageSize'}
        - {$ref: '#/components/parameters/pageAfter'}
      responses:
        '200':
          description: The tags that differ
          content:
            application/json:
              schema:
                type: object
                required: [pipeline, from, to, differences]
                properties:
                  differences: {type: array, items: {type: object}}
                  last: {$ref: '#/components/schemas/NextPage'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/statuses:
    get:
      summary: List the check reports for a digest
      operationId: listStatuses
      tags: [Promotions]
      x-caisson-right: pull
      parameters:
        - {name: digest, in: query, required: true, schema: {type: string}}
        - {name: repository, in: query, schema: {type: string}, description: List only the reports that count in this repository}
      responses:
        '200':
          description: The newest report for each context, reporter and pipeline that the caller may see
          content:
            application/json:
              schema:
                type: object
                required: [digest, statuses]
                properties:
                  statuses: {type: array, items: {$ref: '#/components/schemas/Status'}}
                  platform_statuses: {$ref: '#/components/schemas/PlatformStatuses'}
                  is_platform_statuses_cut: {type: boolean, description: There may be more reports about its images}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Report the result of a check, with the caller as reporter
      description: >-
        The digest must be a manifest's. For the digest of a config or layer, the 404 message identifies the image.
      operationId: createStatus
      tags: [Promotions]
      x-caisson-right: pull
      parameters:
        - name: repository
          in: query
          schema: {type: string}
          description: >-
            The report counts only in this repository's pipelines. Without it, the report
            counts in all pipelines. The response has `pipelines`, as in the list of reports.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [digest, context, state]
              properties:
                digest: {type: string}
                context: {type: string, maxLength: 128}
                state: {type: string, enum: [pending, success, failure, error]}
                url: {type: string, maxLength: 1024, pattern: '^([Hh][Tt][Tt][Pp][Ss]?://.+)?$'}
                description: {type: string, maxLength: 512}
                ttl: {type: string, example: 24h}
      responses:
        '201': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/holds:
    get:
      summary: List active and scheduled freezes, and quarantines
      operationId: listHolds
      tags: [Promotions]
      x-caisson-right: login
      parameters:
        - {name: hidden, in: query, schema: {type: boolean}, description: 'For a second site: add fingerprints of the quarantines that the caller may not see'}
        - {name: pipeline, in: query, schema: {type: string}, description: 'With stage: add covering for this stage, if you can see it'}
        - {name: stage, in: query, schema: {type: string}, description: A stage of that pipeline}
        - {name: digest, in: query, schema: {type: string}, description: 'Add covering for this image, in the repositories that you may pull from'}
      responses:
        '200':
          description: The freezes and quarantines, oldest first
          content:
            application/json:
              schema:
                type: object
                required: [holds]
                properties:
                  is_complete: {type: boolean, description: False if checking your permissions for some patterns would take too long}
                  holds: {type: array, items: {$ref: '#/components/schemas/Hold'}}
                  covering:
                    type: array
                    description: The holds other than quarantines that stop some promotions to the stage, or the quarantines that stop promotions of the image
                    items:
                      type: object
                      required: [id, kind]
                      properties:
                        id: {type: string}
                        kind: {type: string, enum: [freeze, quarantine, automatic]}
                  is_covering_complete: {type: boolean, description: 'With digest: false if the image is incomplete, or is in more than 1,000 repositories'}
                  cluster: {type: string, description: 'With hidden=true: the ID of the cluster. If it has changed, a quarantine that is no longer listed may have been lost instead of lifted'}
                  hidden:
                    type: array
                    items:
                      type: object
                      required: [fingerprint, mode, hops]
                      properties:
                        fingerprint: {type: string, description: "The hash of the quarantined digest's string form"}
                        mode: {type: string, enum: [block-promotion, block-pull]}
                        hops: {type: integer, description: The number of sites through which the quarantine has propagated}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Freeze a stage, a pipeline, some repositories or everything
      operationId: createFreeze
      tags: [Promotions]
      x-caisson-right: login
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [reason]
              properties:
                pipeline: {type: string}
                stage: {type: string}
                repositories: {type: string, description: 'A pattern such as prod/**. Without any scope, everything is frozen; an empty scope is refused'}
                reason: {type: string, maxLength: 512}
                from: {type: string, format: date-time, description: 'The start of a scheduled freeze, from which for counts. A past time means now'}
                until: {type: string, format: date-time}
                for: {type: string, example: 4h}
      responses:
        '200': {description: 'An identical freeze exists. This is that one, with repeated: true', content: {application/json: {schema: {$ref: '#/components/schemas/Hold'}}}}
        '201': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/holds/{id}:
    parameters: [{$ref: '#/components/parameters/id'}]
    delete:
      summary: Lift a freeze or a quarantine
      operationId: liftHold
      tags: [Promotions]
      x-caisson-right: login
      parameters:
        - {name: reason, in: query, schema: {type: string}}
      responses:
        '204': {description: The hold was lifted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/holds/{id}/promotions:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      summary: List the open promotions that would continue if this hold were lifted
      operationId: listHoldPromotions
      tags: [Promotions]
      x-caisson-right: login
      parameters:
        - {name: with, in: query, description: The ids of further holds to treat as lifted, schema: {type: array, items: {type: string}}}
        - {name: n, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: last, in: query, description: The value of last in the previous page, schema: {type: string}}
      responses:
        '200':
          description: The promotions that no hold would stop any more, oldest first. A page may be empty although more follow
          content:
            application/json:
              schema:
                type: object
                required: [promotions, last]
                properties:
                  promotions:
                    type: array
                    items:
                      type: object
                      required: [commits]
                      properties:
                        commits: {type: boolean, description: 'Nothing else stops it. Of several that set the same tag, only one commits'}
                        waits_for: {type: array, items: {type: string}, description: 'The ids of the gates that have not passed, and "read-only" if a target is read-only'}
                        gives_way: {type: boolean, description: 'Another promotion that sets the same tag will be ready too, and goes first'}
                        follows: {type: boolean, description: 'Present if it gives way. True if it then gets a new plan, and is not superseded'}
                        promotion: {$ref: '#/components/schemas/Promotion'}
                      description: If the caller may not see the promotion, only commits is present
                  last: {type: string, nullable: true, description: Null on the last page}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/quarantines:
    post:
      summary: Quarantine a digest and every image that contains it
      operationId: createQuarantine
      tags: [Promotions]
      x-caisson-right: login
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [digest, reason]
              properties:
                digest: {type: string}
                repositories: {type: string, description: 'A pattern. By default, all repositories for an administrator of the cluster. Others get one hold for each of their patterns that has the digest'}
                mode: {type: string, enum: [block-promotion, block-pull], description: 'Default: block-pull, which also withdraws receipts. Until the cluster has reached level 12, the default is block-promotion'}
                reason: {type: string, maxLength: 512}
                until: {type: string, format: date-time}
                for: {type: string, example: 4h}
      responses:
        '201':
          description: The quarantine is active
          content:
            application/json:
              schema:
                type: object
                required: [id, kind]
                properties:
                  id: {type: string, description: 'If there are several holds, that of the last'}
                  kind: {type: string, enum: [quarantine]}
                  holds:
                    type: array
                    description: All new holds, unless the quarantine applies to all repositories
                    items: {type: object, required: [id, repositories], properties: {id: {type: string}, repositories: {type: string}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/audit/entries:
    get:
      summary: List the records of the audit trail
      operationId: listAudit
      tags: [Records]
      x-caisson-right: audit
      parameters:
        - {name: order, in: query, schema: {type: string, enum: [oldest, newest], default: oldest}}
        - {name: before, in: query, description: 'With order=newest: only records with a lower number', schema: {type: integer}}
        - {name: digest, in: query, description: Only records that name the digest, schema: {type: string}}
        - {name: since, in: query, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: until, in: query, description: Only records from before this time, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: action, in: query, description: The same as kind, schema: {type: string}}
        - {name: actor, in: query, schema: {type: string}}
        - {name: account, in: query, description: 'Only what this user or robot did, changes of its account, keys, owner and groups, and wrong passwords for it', schema: {type: string}}
        - {name: from, in: query, description: An IP address, schema: {type: string}}
        - {name: object, in: query, schema: {type: string}}
        - {name: after, in: query, schema: {type: integer}}
        - {name: n, in: query, schema: {type: integer, maximum: 1000}}
        - {name: pipeline, in: query, schema: {type: string}}
        - {name: promotion, in: query, schema: {type: string}}
        - {name: kind, in: query, schema: {type: string}}
        - {name: sentences, in: query, description: Adds a sentence to each record, schema: {type: boolean}}
      responses:
        '200':
          description: >-
            The records in order. Each contains the hash of the previous record. A page can have fewer than n records
            before the end, so continue with after=last until a page is empty and lacks more. If the newest come first,
            continue with before=last until last is 0. Returns 404 if records after the given one were removed from the history
          content:
            application/json:
              schema:
                type: object
                required: [entries, last]
                properties:
                  entries: {type: array, items: {$ref: '#/components/schemas/AuditEntry'}}
                  last: {type: integer, description: Number of the last record that was examined}
                  more: {type: boolean, description: 'Only with account: the request examined 5,000 records, and later ones may match'}
                  cluster: {type: string, description: 'The ID of the cluster. It changes with a take-over, a recovery or a restore, and the same numbers may then belong to other records'}
                  cut:
                    type: object
                    description: The last record that was removed from the history, if the request reaches back that far
                    required: [number, time, digest]
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/activity:
    get:
      summary: List the activity that the caller can see, newest first
      description: >-
        Records of the audit trail. Callers with the audit permission on the cluster see all of them. Others see their
        own actions, and those on promotions and repositories that they may see, without addresses and jobs.
        With audit on an owner, they also see the records of the settings that had this owner at the time, among the
        newest 100,000 records.
        The details of an action on a promotion are null unless the caller may see all of its images.
      operationId: listActivity
      tags: [Records]
      x-caisson-right: login
      parameters:
        - {name: since, in: query, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: until, in: query, description: Only records from before this time, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: actions, in: query, description: Add the names of all actions, schema: {type: boolean}}
        - {name: sentences, in: query, description: 'Adds a sentence to each record, unless the caller may not see all of its promotion', schema: {type: boolean}}
        - {name: action, in: query, schema: {type: string}}
        - {name: actor, in: query, schema: {type: string}}
        - {name: account, in: query, description: 'Only what this user or robot did, changes of its account, keys, owner and groups, and wrong passwords for it', schema: {type: string}}
        - {name: object, in: query, schema: {type: string}}
        - {name: digest, in: query, description: Only records that name the digest, schema: {type: string}}
        - {name: pipeline, in: query, schema: {type: string}}
        - {name: promotion, in: query, schema: {type: string}}
        - {name: before, in: query, description: Only records with a lower number, schema: {type: integer}}
        - {name: order, in: query, description: 'With oldest, the pages follow each other as in listAudit', schema: {type: string, enum: [oldest, newest], default: newest}}
        - {name: after, in: query, description: 'With order=oldest: only records with a higher number', schema: {type: integer}}
        - {name: n, in: query, schema: {type: integer, maximum: 1000}}
      responses:
        '200':
          description: There may be fewer than n before the end; continue with before=last until last is 0
          content:
            application/json:
              schema:
                type: object
                required: [entries, last]
                properties:
                  entries: {type: array, items: {$ref: '#/components/schemas/AuditEntry'}}
                  last: {type: integer, description: Number of the last record that was examined; 0 at the end}
                  actions: {type: array, items: {type: string}}
                  more: {type: boolean, description: 'Only with order=oldest: the request examined 5,000 records, and later ones may match'}
                  scope: {type: string, enum: [all, teams, own], description: "Anything but all is a partial list. With teams, it includes the settings of the caller's teams"}
        default: {$ref: '#/components/responses/Errors'}
components:
  securitySchemes:
    basic: {type: http, scheme: basic}
  parameters:
    pageSize: {name: n, in: query, schema: {type: integer, minimum: 1, maximum: 1000}, description: Maximum number of items per page}
    pageAfter: {name: last, in: query, schema: {type: string}, description: The value from the previous page}
    id: {name: id, in: path, required: true, schema: {type: string, minLength: 26, maxLength: 26}}
    user: {name: user, in: path, required: true, description: "A new one has 1 to 64 ASCII letters, digits and ._-@~, the first a letter or digit", schema: {type: string}}
    subjectRevision: {name: revision, in: query, schema: {type: string}, description: "The revision from getSubject, or none for a user or group that must not exist yet. Any other state results in 409, or in 412 when removing a user"}
    robot: {name: robot, in: path, required: true, schema: {type: string}}
    pipeline: {name: pipeline, in: path, required: true, schema: {type: string}}
    remote: {name: remote, in: path, required: true, schema: {type: string}}
    nodes: {name: nodes, in: query, description: "Whose upstream requests are reflected in \"up\", \"trouble\", \"limit_remaining\" and \"answered\". Use all for all nodes. The default is the queried node", schema: {type: string, enum: [all]}}
    virtual: {name: virtual, in: path, required: true, schema: {type: string}}
    mirror: {name: mirror, in: path, required: true, schema: {type: string}}
    retention: {name: retention, in: path, required: true, schema: {type: string}}
    unset: {name: unset, in: query, schema: {type: string}, description: "Fields that you remove on purpose, separated by commas; claims.NAME is one entry of claims. Otherwise an omitted deny is kept, and emptying or omitting a field that restricts the stored setting, such as allow, results in 400"}
    replace: {name: replace, in: query, schema: {type: boolean}, description: "Replace the key that has this name. Otherwise such a key results in 409, unless it has expired"}
    liftDeny: {name: lift_deny, in: query, schema: {type: boolean}, description: "Remove members even if they gain access because the group's deny rules no longer apply. Otherwise that results in 409"}
  responses:
    Text: {description: Plain text}
    Waiting:
      description: Nothing has changed yet. The users in a pipeline's "changes" must approve first
      content:
        application/json:
          schema:
            type: object
            required: [state, pipeline, revision, agreed, wanted, message]
            properties:
              state: {type: string, enum: [waiting]}
              pipeline: {type: string, description: The first pipeline whose approvers have not yet approved}
              revision: {type: string, description: 'For POST /api/v1/pipelines/{pipeline}/change'}
              agreed: {type: integer}
              wanted: {type: integer}
              message: {type: string}
    Session:
      description: The caller
      content:
        application/json:
          schema:
            type: object
            required: [name, person, groups, has_password, administrator]
            properties:
              name: {type: string}
              person: {type: string, description: The owner of the account}
              groups: {type: array, items: {type: string}}
              has_password: {type: boolean, description: "The account has a password in this registry, which can be changed here"}
              administrator: {type: boolean}
              accounts: {$ref: '#/components/schemas/AccountRights'}
              sees_totals: {type: boolean, description: The caller may read the totals of the whole registry}
              administers: {type: array, items: {type: string}, description: The patterns of repositories on which the caller can set holds}
              expires: {type: string, format: date-time, description: When the session expires unless it is used}
              key: {type: object, description: The key that the caller logged in with, properties: {name: {type: string}, limits: {type: array, items: {type: object}}, expires: {type: string, format: date-time}}}
              job: {type: object, description: The origin of the job that logged in with its token}
    PersonKey:
      description: The key as name and password, shown once
      content:
        application/json:
          schema:
            type: object
            required: [name, username, password, expires]
            properties: {name: {type: string}, username: {type: string}, password: {type: string}, expires: {type: string, format: date-time}, replaced: {type: boolean}}
    RobotKey:
      description: The key, shown once
      content:
        application/json:
          schema:
            type: object
            required: [name, key, expires]
            properties: {name: {type: string}, key: {type: string}, expires: {type: string, format: date-time}}
    Object:
      description: The result of the request
      content: {application/json: {schema: {type: object}}}
    Errors:
      description: The errors, and how to fix them
      content: {application/json: {schema: {$ref: '#/components/schemas/Errors'}}}
  schemas:
    ObjectCount:
      type: object
      required: [objects, bytes]
      properties:
        objects: {type: integer}
        bytes: {type: integer}
    BucketSettings:
      type: object
      required: [url, endpoint, region]
      properties:
        url: {type: string, description: 's3://NAME/PREFIX'}
        endpoint: {type: string, description: 'https://HOST or http://HOST, perhaps with a port'}
        region: {type: string}
        path_style: {type: boolean, description: 'Default: true'}
        storage_class: {type: string}
        encryption: {type: string, description: "Server-side, for new objects: AES256, aws:kms or aws:kms:dsse; default: the bucket's"}
        kms_key: {type: string, description: 'The id, alias or ARN of the key for aws:kms and aws:kms:dsse'}
        keep_deleted: {type: string, description: How long garbage-collected content is kept. Defaults to 7d}
        read_only: {type: boolean}
        redirect_networks: {type: array, items: {type: string}}
        public_endpoint: {type: string}
        adopt_prefix: {type: string}
        delete_adopted: {type: boolean, description: "Once true, it cannot be reset"}
        force: {type: boolean, description: "Use this location regardless of its owner.json, and even if objects may be missing there"}
    Bucket:
      type: object
      required: [url, endpoint, region]
      properties:
        url: {type: string}
        endpoint: {type: string}
        region: {type: string}
        path_style: {type: boolean}
        storage_class: {type: string}
        encryption: {type: string, description: Absent unless it is set}
        kms_key: {type: string, description: Absent unless it is set}
        keep_deleted: {type: string}
        read_only: {type: boolean}
        redirect_networks: {type: array, items: {type: string}}
        public_endpoint: {type: string}
        adopt_prefix: {type: string}
        delete_adopted: {type: boolean}
        state:
          type: object
          description: Reasons are those of the node that responds
          properties:
            owned: {type: boolean, description: False for a restored or recovered cluster}
            why_down: {type: string, nullable: true}
            why_no_writes: {type: string, nullable: true}
            write_failure: {type: string, nullable: true}
            delete_failure: {type: string, nullable: true}
            renewal_failure: {type: string, nullable: true, description: Of the credentials}
            stored: {$ref: '#/components/schemas/ObjectCount'}
            cold: {$ref: '#/components/schemas/ObjectCount'}
            needed: {$ref: '#/components/schemas/ObjectCount'}
            waiting: {$ref: '#/components/schemas/ObjectCount'}
            missing: {$ref: '#/components/schemas/ObjectCount'}
            unreadable: {$ref: '#/components/schemas/ObjectCount'}
            dead: {$ref: '#/components/schemas/ObjectCount'}
    BucketRun:
      type: object
      required: [id, step, started, finished, error, findings]
      properties:
        id: {type: string}
        step: {type: string, enum: [checking, waiting, over]}
        started: {type: string, format: date-time}
        finished: {type: string, nullable: true, format: date-time}
        error: {type: string, nullable: true, description: Why it ended early}
        good: {$ref: '#/components/schemas/ObjectCount'}
        found: {$ref: '#/components/schemas/ObjectCount'}
        missing: {$ref: '#/components/schemas/ObjectCount'}
        damaged: {$ref: '#/components/schemas/ObjectCount'}
        unreadable: {$ref: '#/components/schemas/ObjectCount'}
        pending: {$ref: '#/components/schemas/ObjectCount'}
        unknown: {$ref: '#/components/schemas/ObjectCount'}
        no_sums: {$ref: '#/components/schemas/ObjectCount'}
        open_upload: {$ref: '#/components/schemas/ObjectCount'}
        other_cluster: {$ref: '#/components/schemas/ObjectCount'}
        unused_adopted: {$ref: '#/components/schemas/ObjectCount'}
        foreign: {$ref: '#/components/schemas/ObjectCount'}
        deleted: {$ref: '#/components/schemas/ObjectCount'}
        lifecycle: {type: string, enum: [none, rule_found, unchecked], description: Whether a lifecycle rule expires or archives the objects}
        lifecycle_reason: {type: string, description: Why the rules could not be checked}
        findings:
          type: array
          description: The first 100 keys that are neither good nor pending
          items:
            type: object
            required: [key, what]
            properties:
              key: {type: string}
              what: {type: string}
              cause: {type: string, enum: [archived, refused, failing], description: Why it is unreadable}
              reason: {type: string, description: The bucket's status and error code}
    DryRun:
      type: object
      required: [changes]
      properties:
        changes:
          type: array
          items:
            type: object
            required: [kind, name, action, before, after]
            properties:
              kind: {type: string, description: A noun of the command line}
              name: {type: string, description: '"(new)" if the request would make an id'}
              action: {type: string, enum: [add, change, remove]}
              before: {type: object, nullable: true, description: "The fields that differ, as texts for people"}
              after: {type: object, nullable: true}
        more: {type: boolean, description: "The list is incomplete, because it is too long, the request needs further steps, or the caller cannot see the rest"}
        warnings: {type: array, items: {type: string}, description: 'Likely mistakes, what would be lost, and the gates and votes that could not pass'}
        destroys: {type: boolean, description: 'Only if a warning is about a loss that somebody should confirm'}
        moves: {type: object, description: 'Only for a change of a node: the copies and bytes that would move, as in its response'}
        withdraws_receipts: {type: boolean, description: 'Only if images would lose the receipts of their stage'}
        waits: {type: object, description: "The request would only wait for a pipeline's vote, and this is its 202 response. For /config, the changes field lists all changes that would wait, each with what and pipeline"}
        findings:
          type: array
          description: "Only for a pipeline's text: the warnings of the lint"
          items:
            type: object
            required: [message]
            properties:
              message: {type: string}
              line: {type: integer, description: From 1. Missing if the finding is about no line}
        document: {type: object, description: "Only for a pipeline's text: the document that would be stored, with hidden URLs"}
        yaml: {type: string, description: "Only for a pipeline's text: that document as caisson pipeline show would print it"}
        open: {type: array, items: {$ref: '#/components/schemas/PromotionTrial'}, description: "Only for a pipeline's text: its open promotions"}
    PromotionTrial:
      type: object
      description: An open promotion under the current and the proposed document of its pipeline
      required: [id, to, now, then, code]
      properties:
        id: {type: string}
        to: {type: string}
        image: {type: string, description: The repository and the first tag of its first image}
        images: {type: integer, description: How many images it has}
        now: {type: string, description: Its state}
        then: {type: string, description: Its state after the change}
        code: {type: string, description: 'What would hold it; empty if nothing would'}
        gate: {type: string, description: The id of the gate that has this code}
        lost_approvals: {type: integer, description: How many approvals would no longer count}
    Size: {oneOf: [{type: integer, minimum: 0}, {type: string}], description: 'Bytes, or a text such as 500GB or 2GiB'}
    PastTime: {type: string, description: "An RFC 3339 time, or a duration such as 2h that means that long ago"}
    NextPage: {type: string, nullable: true, description: Pass this value as the last parameter to get the next page. Null on the last page}
    SomeTags:
      type: object
      required: [count, tags]
      properties:
        count: {type: integer}
        tags: {type: array, items: {type: string}, description: 'The first ten, as REPOSITORY:TAG'}
    Errors:
      type: object
      required: [errors]
      properties:
        errors:
          type: array
          minItems: 1
          items:
            type: object
            required: [code, message]
            properties:
              code: {type: string}
              message: {type: string, description: For people; the wording may change}
              detail:
                anyOf:
                  - type: object
                    required: [reason]
                    properties:
                      reason: {$ref: '#/components/schemas/ErrorReason'}
                      hint: {type: string}
                  - type: object
                    description: The promotion that was stopped; its reason is the requester's text
                    required: [plan_hash]
    ErrorReason:
      type: string
      description: Why a request failed (reference/errors.md). Later releases may add values
      enum: [BLOB_UNKNOWN, BLOB_UPLOAD_INVALID, BLOB_UPLOAD_UNKNOWN, BUSY, CONFLICT, CROSS_SITE, CURSOR_UNKNOWN,
             DENIED, DIGEST_INVALID, EXISTS, FETCHING, FIELD_UNKNOWN, FOREIGN, GATE_FAILED, IDEMPOTENCY_MISMATCH,
             INVALID, MANIFEST_BLOB_UNKNOWN, MANIFEST_INVALID, MANIFEST_UNKNOWN, NAME_INVALID, NAME_TAKEN,
             NAME_UNKNOWN, NOT_ELIGIBLE, NOT_FOUND, NO_QUORUM, NO_SPACE, PROMOTION_ONLY, QUARANTINED, RANGE,
             REFERENCED, ROUTE_UNKNOWN, SETTINGS_CHANGED, SIZE_INVALID, TOOMANYREQUESTS, TOO_LARGE, UNAUTHORIZED,
             UNAVAILABLE, UNKNOWN, UNKNOWN_OR_HIDDEN, UNSUPPORTED]
    Origin:
      type: object
      description: A job as described by the issuer of its token; fields that the token lacks are omitted
      properties:
        issuer: {type: string, description: The issuer's name in Caisson}
        rule: {type: string, description: The trust rule by which the job logged in}
        person: {type: string, description: The user who started the job}
        repository: {type: string}
        repository_id: {type: string}
        run: {type: string}
        commit: {type: string}
        ref: {type: string}
    MirrorSettings:
      type: object
      properties:
        remote: {type: string, description: The remote whose images it gets}
        follow: {type: string, description: "The URL of another Caisson registry, whose receipts are also copied. Use instead of a remote"}
        credentials: {type: string, description: 'With follow: a file in the nodes'' directory remote_credentials'}
        repositories: {type: array, items: {type: string}, description: 'Names as the registry has them, and patterns such as team/**'}
        tags:
          type: object
          description: The tags to mirror. Defaults to all tags
          properties:
            match: {type: array, items: {type: string}, description: 'Patterns, with # for digits'}
            deny: {type: array, items: {type: string}, description: "Patterns of tags that are omitted, even if they match"}
            from: {description: 'Only this version and higher ones, such as "1.27"'}
            newest: {type: integer, minimum: 1, maximum: 1000, description: Only this number of the highest versions}
        platforms: {type: array, items: {type: string}, description: "Such as linux/amd64; omitted, all"}
        every: {type: string, description: "How often the mirror syncs. Defaults to 6h, or to 1m with follow"}
        budget: {type: integer, minimum: 1, description: Pulls that it may make in 6 hours}
    MirrorState:
      type: object
      required: [repositories, tags, failed, complete, lag_seconds, pulls]
      properties:
        repositories: {type: integer}
        tags: {type: integer}
        failed: {type: integer, description: Repositories whose last sync failed}
        is_empty: {type: boolean, description: "No sync found an image to copy, so all are counted as failed"}
        complete: {type: string, format: date-time, nullable: true, description: All selected images that the upstream registry had at this time have been copied}
        lag_seconds: {type: integer, description: "The time since then, or since the settings changed"}
        pulls: {type: integer, description: Since the last reset of the budget}
        waits: {type: string, enum: [frozen, offline], description: The state of the remote that prevents the mirror from syncing. Absent if nothing prevents it}
    Mirror:
      type: object
      required: [name, remote, repositories, tags, platforms, every, state]
      properties:
        name: {type: string}
        remote: {type: string, description: The remote whose images it gets}
        follow: {type: string, description: "The URL of another Caisson registry, whose receipts are also copied. Use instead of a remote"}
        credentials: {type: string, description: 'With follow: a file in the nodes'' directory remote_credentials'}
        repositories: {type: array, items: {type: string}, description: 'Names as the registry has them, and patterns such as team/**'}
        tags:
          type: object
          description: The tags to mirror. Defaults to all tags
          properties:
            match: {type: array, items: {type: string}, description: 'Patterns, with # for digits'}
            deny: {type: array, items: {type: string}, description: "Patterns of tags that are omitted, even if they match"}
            from: {description: 'Only this version and higher ones, such as "1.27"'}
            newest: {type: integer, minimum: 1, maximum: 1000, description: Only this number of the highest versions}
        platforms: {type: array, items: {type: string}, description: "Such as linux/amd64; omitted, all"}
        every: {type: string, description: "How often the mirror syncs. Defaults to 6h, or to 1m with follow"}
        budget: {type: integer, minimum: 1, description: Pulls that it may make in 6 hours}
        state: {$ref: '#/components/schemas/MirrorState'}
    RemoteSettings:
      type: object
      properties:
        upstream: {type: string, description: 'The URL of the registry; by default that of the preset'}
        preset: {type: string, description: 'docker-hub, ghcr, quay, mcr, ecr, ecr-public, acr, gar, gitlab, k8s, caisson or generic; by default the one of the URL, or the one with the name of the remote'}
        serves: {type: array, items: {type: string}, description: 'Hosts whose images it mirrors, such as docker.io'}
        credentials: {type: string, description: A file in the nodes' directory remote_credentials}
        auth_hosts: {type: array, items: {type: string}, description: 'Other hosts that may get the login, or to which the registry redirects'}
        fresh: {type: string, description: "How long a cached tag is served before it is checked upstream again, such as 1m"}
        fixed: {type: array, items: {type: string}, description: "Patterns of immutable tags, in which # matches digits"}
        allow: {type: array, items: {type: string}, description: Patterns of names in the registry that may be pulled; by default all}
        deny: {type: array, items: {type: string}, description: 'Patterns of names that may not be pulled, even if allow has them'}
        rate: {description: "Download limit in bytes per second, or a size such as 50MB. 0 means no limit"}
        copies: {type: integer, minimum: 1, description: The number of copies of its content in the cluster}
        direct: {type: boolean, description: "Whether users can pull from it directly. If false, only promotions can"}
        offline: {type: boolean, description: Never contact the upstream registry}
        keep:
          type: object
          description: Limits that are omitted do not apply
          properties:
            unused: {type: string, description: "Images that have not been pulled for this long are evicted, such as 30d"}
            bytes: {description: "Above this size, the least recently pulled images are evicted. Also accepts a size such as 200GiB"}
            gone: {type: string, description: "How long a tag is kept after it was deleted upstream. With 0s, it is not kept"}
    Retention:
      type: object
      required: [retention, repositories, tags, stages, keep, changed, by]
      properties:
        owner: {$ref: '#/components/schemas/Owner'}
        retention: {type: string}
        repositories: {type: array, items: {type: string}}
        tags: {type: array, items: {type: string}}
        stages: {type: array, items: {type: string}}
        kinds: {type: array, items: {type: string}}
        keep: {type: object, description: 'As in a PUT'}
        undo: {type: string}
        changed: {type: string, format: date-time}
        by: {type: string}
    RetentionPut:
      type: object
      required: [repositories, keep]
      properties:
        owner: {$ref: '#/components/schemas/Owner'}
        retention: {type: string, description: 'The rule''s name, as in the address; a preview needs it'}
        repositories: {type: array, items: {type: string}, description: 'Patterns such as dev/**'}
        tags: {type: array, items: {type: string}, description: Patterns such as pr-*; by default all tags}
        kinds: {type: array, items: {type: string}, description: "image, chart, model, or artifact types; by default all kinds"}
        stages: {type: array, items: {type: string}, description: "Apply only to promotion-only repositories of these stages. If omitted, apply only to repositories that are not promotion-only"}
        keep:
          type: object
          description: A tag is kept if any of these conditions applies
          properties:
            newest: {type: integer, description: Keep this number of the most recently pushed tags. Defaults to 1}
            images: {type: integer, description: Keep all tags of this number of the most recently pushed images. Use instead of newest}
            versions: {type: integer, description: Keep this number of the highest releases of each variant}
            within: {type: string, description: "Keep tags pushed within this time, such as 30d"}
            pulled: {type: string, description: "Keep tags pushed or pulled within this time, such as 90d"}
            all: {type: boolean}
        undo: {type: string, description: How long an image can be restored after its last tag was removed. Defaults to 7d}
    RetentionPreview:
      type: object
      description: The totals of the first page are those of all pages; later pages count only their own
      required: [remove, last, tags, bytes, is_complete, unranked]
      properties:
        remove:
          type: array
          items:
            type: object
            required: [repository, tag, retention]
            properties:
              repository: {type: string}
              tag: {type: string}
              retention: {type: string}
              is_unranked: {type: boolean, description: "The rule keeps versions, and the tag is not a version"}
        last: {type: string, nullable: true, description: 'For the next page; null: this is the last'}
        tags: {type: integer, description: How many there are}
        removes: {type: integer, description: How many of them the rule in the body removes}
        bytes: {type: integer, description: "The size of content that nothing else refers to, counted once"}
        is_complete: {type: boolean, description: 'False: the totals are too low, or there are more pages and no n was sent'}
        unranked: {$ref: '#/components/schemas/Unranked'}
    Unranked:
      type: object
      description: >-
        Tags that are not versions, under rules that keep versions. If the body contains a rule, only under that rule
      required: [tags, removed, examples]
      properties:
        tags: {type: integer}
        removed: {type: integer}
        examples:
          type: array
          description: Up to ten tags that are kept, and ten that are removed
          items:
            type: object
            required: [repository, tag, stays]
            properties: {repository: {type: string}, tag: {type: string}, stays: {type: boolean}}
    TagEnd:
      type: object
      required: [repository, tag, ends]
      properties: {repository: {type: string}, tag: {type: string}, ends: {type: string, format: date-time}}
    Settings:
      type: object
      description: Lists by kind; entries are named by name, repositories or pipeline
      properties:
        directories: {type: array, items: {type: object}, description: 'As PUT /api/v1/directories/{directory} takes them, with a name'}
        issuers: {type: array, items: {type: object}, description: 'As PUT /api/v1/issuers/{issuer}'}
        users: {type: array, items: {type: object}, description: 'name, bindings, deny, person; a new one has no password yet'}
        links: {type: array, items: {type: object}, description: 'link: a directory or an issuer, and a user whom it knows: corp:ann'}
        robots: {type: array, items: {type: object}, description: The same fields as for users. A new robot has no key yet}
        trust: {type: array, items: {type: object}, description: 'As PUT /api/v1/trust/{rule}'}
        groups: {type: array, items: {type: object}, description: "As PUT /api/v1/groups/{group}; fields that are omitted are empty"}
        everybody: {type: array, items: {type: object}, description: 'One entry, anonymous, with bindings and deny'}
        remotes: {type: array, items: {type: object}, description: 'As PUT /api/v1/remotes/{remote}'}
        virtuals: {type: array, items: {type: object}, description: 'As PUT /api/v1/virtuals/{virtual}'}
        sites: {type: array, items: {type: object}, description: 'As PUT /api/v1/sites/{site}, with name'}
        pipelines: {type: array, items: {type: object}, description: 'Documents'}
        copies: {type: array, items: {type: object}, description: 'repositories, copies, write_quorum, store; without repositories for the cluster'}
        quotas: {type: array, items: {type: object}, description: 'repositories, max_bytes, max_tags'}
        leases: {type: array, items: {type: object}, description: 'One entry, with lease'}
        untagged: {type: array, items: {type: object}, description: 'repositories, kept'}
        history: {type: array, items: {type: object}, description: 'One entry, with audit, tag_history, promotions'}
        caches: {type: array, items: {type: object}, description: 'repositories, max_bytes'}
        mirrors: {type: array, items: {type: object}, description: 'As PUT /api/v1/mirrors/{mirror}'}
        retention: {type: array, items: {type: object}, description: 'As PUT /api/v1/retention/{retention}'}
        scanners: {type: array, items: {type: object}, description: 'As PUT /api/v1/scanners/{account}, with name'}
        exceptions: {type: array, items: {type: object}, description: 'As PUT /api/v1/exceptions/{exception}, with name'}
        buckets: {type: array, items: {type: object}, description: 'At most one, as PUT /api/v1/bucket; never pruned'}
        signing-keys: {type: array, items: {type: object}, description: 'Of other clusters, as PUT /api/v1/signing-keys/{cluster}'}
        webhooks: {type: array, items: {type: object}, description: 'As PUT /api/v1/webhooks/{webhook}, with name; URLs are hidden'}
    LostChanges:
      type: object
      required: [node, state, warning, nodes]
      properties:
        node: {type: string, description: The old node that knows the most}
        state:
          type: string
          enum: [reported, damaged, silent, failed, replaced]
          description: With damaged, the lists may be incomplete. The last three mean that there is no report, and no list
        warning: {type: string, description: As in /api/v1/cluster}
        counts:
          type: object
          description: The lengths of the three lists in the whole report. Here they may be shorter
          properties: {audit: {type: integer}, tags: {type: integer}, images: {type: integer}}
        audit:
          type: array
          description: Audit entries of the old cluster, without the members that chain them
          items: {type: object}
        tags: {type: array, items: {$ref: '#/components/schemas/LostImage'}}
        images: {type: array, description: Images and attachments without a tag, items: {$ref: '#/components/schemas/LostImage'}}
        nodes:
          type: array
          description: That node, and those whose changes it includes
          items:
            type: object
            required: [node]
            properties:
              node: {type: string}
              file: {type: string, description: The path of the whole report on that node}
              layout: {type: string, description: The path of the OCI image layout with its images}
              importable: {type: integer, description: The tags and images that the layout lists}
              missing_files: {type: integer, description: The layers and manifests that the node lacks}
    LostImage:
      type: object
      required: [repository, digest, here]
      properties:
        repository: {type: string}
        tag: {type: string}
        digest: {type: string}
        here: {type: string, nullable: true, description: The digest that the tag or image has in this cluster now}
    Site:
      type: object
      required: [name, role, nodes, nodes_up, voters, wanted_voters, missing_blobs, missing_bytes, unsafe_blobs]
      properties:
        name: {type: string}
        role: {type: string, enum: [active, standby]}
        has_lost_changes: {type: boolean, description: 'Only for one site, and only if /api/v1/lost-changes has reports'}
        copies: {type: integer, description: The most copies of a blob that it keeps as the standby site}
        stale_for: {type: string, description: How long it serves pulls as a standby site that is cut off}
        nodes: {type: integer}
        nodes_up: {type: integer, description: Nodes that are reachable and report good health}
        voters: {type: integer, description: Nodes that have a vote now}
        wanted_voters: {type: integer}
        missing_blobs: {type: integer, description: Blobs that only the other site or the bucket has}
        missing_bytes: {type: integer}
        unsafe_blobs: {type: integer, description: 'Blobs with fewer than two copies here, or none if one is wanted'}
        lag_ms: {type: integer, nullable: true, description: 'Only for the standby site; null if it is unknown'}
        lag_entries: {type: integer}
        is_behind: {type: boolean, description: The lag is unknown or more than a minute}
        bucket_only_blobs: {type: integer, description: Content that is kept in the bucket and not copied to the site}
        bucket_only_bytes: {type: integer}
    Exception:
      type: object
      required: [vulnerability, repositories, until, reason]
      properties:
        owner: {$ref: '#/components/schemas/Owner'}
        name: {type: string}
        vulnerability: {type: string, description: One id such as CVE-2026-1111; it is stored in capitals}
        repositories: {type: string, description: 'A pattern; for a promotion, it must match the target repository'}
        package: {type: string, description: 'If omitted, any package'}
        until: {type: string, description: 'An RFC 3339 time, or a date, which means 00:00 UTC on that day'}
        reason: {type: string}
        author: {type: string, readOnly: true, description: The user who proposed its current form}
        changed: {type: string, format: date-time, readOnly: true}
        standing: {type: string, enum: [none, guest, reader, member], readOnly: true, description: 'In the list, how much the caller has to do with its repositories'}
        state: {type: string, enum: [active, expiring, expired], readOnly: true, description: It is expiring during its last 7 days}
    Scanner:
      type: object
      description: >-
        A scanner without a tool has only a name and gets no jobs. A scanner with a tool requires key and database.
      properties:
        name: {type: string, description: Its account}
        tool: {type: string, enum: [trivy, grype]}
        key: {type: string, description: 'Verifies its results: public, Ed25519, as PEM'}
        repositories: {type: array, items: {type: string}, description: 'Patterns; by default **'}
        database: {type: string, description: 'REPOSITORY:TAG in this registry'}
        java_database: {type: string, description: 'For Trivy, its Java index: REPOSITORY:TAG in this registry'}
        database_max_age: {type: string, description: An older database raises an alert; by default 3d}
    Webhook:
      type: object
      required: [name, format, events, repositories, paused, state]
      properties:
        owner: {$ref: '#/components/schemas/Owner'}
        name: {type: string}
        url: {type: string, description: 'Scheme and host; "/ (hidden)" stands for the rest'}
        url_secret: {type: string}
        format: {type: string}
        events: {type: array, items: {type: string}}
        repositories: {type: array, items: {type: string}}
        registry: {type: string}
        secret: {type: string}
        secret_header: {type: string}
        min_severity: {type: string}
        paused: {type: boolean}
        state:
          type: object
          description: As the leader last stored it, about once a second
          required: [condition, recovered, cursor, newest, waiting, partial, oldest, error, failing_since, dropped, skipped]
          properties:
            condition: {type: string, enum: [current, sending, failing, paused]}
            recovered: {type: boolean, description: It is paused because the cluster was restored or recovered}
            cursor: {type: string, description: Events up to this one have been processed}
            newest: {type: string, description: The cursor of the newest event in the log}
            waiting: {type: integer, description: The number of events that are waiting for delivery}
            partial: {type: boolean, description: "Counting stopped early, so there may be more"}
            oldest: {type: string, format: date-time, nullable: true, description: The time of the first of them}
            error: {type: string, nullable: true, description: Why the next event is not delivered}
            failing_since: {type: string, format: date-time, nullable: true}
            dropped: {type: integer, description: Events that were removed from the log before they could be delivered}
            skipped:
              type: array
              description: The last 20 events that the receiver rejected permanently
              items: {type: object, required: [id, time, why]}
    Virtual:
      type: object
      required: [name, members, claims, push, changed]
      properties:
        name: {type: string, description: Its repositories are name/...}
        members: {type: array, items: {type: string}}
        claims: {type: object, additionalProperties: {type: array, items: {type: string}}}
        push: {type: string, nullable: true}
        changed: {type: string, format: date-time}
    Remote:
      type: object
      required: [name, state]
      properties:
        name: {type: string, description: Its repositories are name/...}
        upstream: {type: string, description: 'The URL of the registry; by default that of the preset'}
        preset: {type: string, description: 'docker-hub, ghcr, quay, mcr, ecr, ecr-public, acr, gar, gitlab, k8s, caisson or generic; by default the one of the URL, or the one with the name of the remote'}
        serves: {type: array, items: {type: string}, description: 'Hosts whose images it mirrors, such as docker.io'}
        credentials: {type: string, description: A file in the nodes' directory remote_credentials}
        auth_hosts: {type: array, items: {type: string}, description: 'Other hosts that may get the login, or to which the registry redirects'}
        fresh: {type: string, description: "How long a cached tag is served before it is checked upstream again, such as 1m"}
        fixed: {type: array, items: {type: string}, description: "Patterns of immutable tags, in which # matches digits"}
        allow: {type: array, items: {type: string}, description: Patterns of names in the registry that may be pulled; by default all}
        deny: {type: array, items: {type: string}, description: 'Patterns of names that may not be pulled, even if allow has them'}
        rate: {description: "Download limit in bytes per second, or a size such as 50MB. 0 means no limit"}
        copies: {type: integer, minimum: 1, description: The number of copies of its content in the cluster}
        direct: {type: boolean, description: "Whether users can pull from it directly. If false, only promotions can"}
        offline: {type: boolean, description: Never contact the upstream registry}
        keep:
          type: object
          description: Limits that are omitted do not apply
          properties:
            unused: {type: string, description: "Images that have not been pulled for this long are evicted, such as 30d"}
            bytes: {description: "Above this size, the least recently pulled images are evicted. Also accepts a size such as 200GiB"}
            gone: {type: string, description: "How long a tag is kept after it was deleted upstream. With 0s, it is not kept"}
        state:
          type: object
          required: [bytes, tags, anonymous]
          properties:
            bytes: {type: integer}
            tags: {type: integer}
            anonymous: {type: boolean, description: "Whether everyone can pull from it, as clients of a registry mirror need to"}
            up: {type: boolean, description: "Whether the last upstream response to this node, or with nodes=all to any node, was successful. A node's own trouble does not count while another node gets through. Absent if there was no request in the last hour"}
            barred: {type: string, description: "Why this node would not connect to the upstream registry, if it is given as an IP address instead of a name"}
            trouble: {type: string, description: "The last failure, if no successful response followed"}
            answered: {type: string, format: date-time, description: The last successful response}
            limit_remaining: {type: integer, description: 'Pulls that the registry still allows, if it says so'}
            frozen:
              type: object
              required: [since, by, reason]
              properties: {since: {type: string, format: date-time}, by: {type: string}, reason: {type: string}}
            ending: {type: boolean, description: It is being removed}
            nodes: {$ref: '#/components/schemas/RemoteNodes'}
            failing_nodes: {$ref: '#/components/schemas/RemoteNodes'}
    RemoteNodes:
      type: array
      description: The result of a fresh request from each node to the upstream registry. As failing_nodes, the nodes whose last request failed within 15 minutes while others get through
      items:
        type: object
        required: [node, ok]
        properties:
          node: {type: string}
          ok: {type: boolean, nullable: true, description: Null if the node could not be asked}
          trouble: {type: string}
    RemoteImage:
      type: object
      required: [repository]
      properties:
        repository: {type: string, description: 'As the registry calls it, such as library/nginx'}
        tag: {type: string, default: latest}
    Issuer:
      type: object
      required: [name, url, has_secret, keys]
      properties:
        name: {type: string}
        url: {type: string, description: Empty for an issuer of certificates}
        preset: {type: string}
        client_id: {type: string}
        client_auth: {type: string, enum: [basic, post]}
        device_client_id: {type: string}
        name_claim: {type: string}
        groups_claim: {type: string}
        recheck: {type: string}
        lapse: {type: string}
        audience: {type: string}
        certificate_ca: {type: string, description: 'Of an issuer of certificates: the CA, PEM'}
        ca: {type: string, description: 'The CA of its certificate, PEM'}
        jwks: {type: object, description: 'Its keys, if they were given and not fetched'}
        has_secret: {type: boolean}
        keys: {type: integer, description: "The known keys, or the certificates in certificate_ca"}
        fetched: {type: string, format: date-time, description: When they last changed}
        problem: {type: string, description: Why this node could not fetch them}
    TrustRule:
      type: object
      required: [issuer, claims]
      properties:
        name: {type: string}
        issuer: {type: string}
        claims: {type: object, additionalProperties: {type: string}, description: 'The claims that a token must have; only ref may hold a pattern. For certificates: {"uri": "spiffe://..."}'}
        bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        deny: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        expires: {type: string, description: 'How long the keys of jobs are valid: "1h" by default, at most "6h"'}
        person: {type: string, description: The user who is responsible for the jobs}
        person_claim: {type: string, description: The claim with the id of the user who started the job}
    Cluster:
      type: object
      required: [cluster, term, leader, members, can_lose_a_node]
      properties:
        cluster: {type: string}
        term: {type: integer}
        node:
          type: object
          description: The node that answers
          properties:
            time: {type: string, format: date-time, description: The time that the nodes agree on}
            cleanup_time: {type: string, format: date-time, description: 'The time that cleanup uses, which follows a jump ahead only after a day'}
        members:
          type: array
          items:
            type: object
            required: [id, role]
            properties:
              id: {type: string}
              role: {type: string, enum: [leader, follower, learner], description: 'A learner whose votes is false is a storage node, or a node of the standby site'}
              votes: {type: boolean, description: Whether the node is meant to vote. The role shows whether it votes now}
              site: {type: string, description: The name of its site}
              standby: {type: boolean, description: 'True for a node of the standby site; otherwise absent'}
              votes_when_active: {type: boolean, description: 'Only for a node of the standby site: whether it would vote after a switch-over'}
              zone: {type: string, description: Absent if the node has no zone}
              weight: {type: integer}
              share: {type: number, description: 'The part of all content that the node should hold, from 0 to 1; absent for a node of the standby site'}
              version: {type: string}
              build: {type: string, description: The commit it was built from; absent if it is not known}
              kept_free_bytes: {type: integer, description: Its free_space_mark; absent until it has reported}
              witness: {type: boolean, description: "The node is a witness, which stores content only as a substitute for other nodes. Absent for other nodes"}
              has_failing_job: {type: boolean, description: 'True if a background job of the node is failing or stuck; otherwise absent'}
              held_blobs: {type: integer, description: What a witness holds now}
              held_bytes: {type: integer}
              health:
                type: string
                enum: [good, disk_slow, behind, disk_hangs, disk_fails, stuck, worker_hangs, unknown]
                description: 'By its own report. unknown: there is no recent one'
              disk_wait_ms: {type: integer, description: How long its disk keeps it waiting; absent if that is not known}
              out_of_inodes: {type: boolean, description: Present if its disk has no room for more files}
              certificates:
                type: object
                description: When the node's certificates expire. Absent if unknown
                properties:
                  peers: {type: string, description: Shown to other members}
                  clients: {type: string, description: Shown to clients; absent without TLS}
        under_replicated: {type: integer, description: "Blobs with fewer copies than they should have, including lost blobs"}
        under_replicated_seconds: {type: integer, description: "The age of the oldest such blob. If there are more than 100, it is based on a sample"}
        can_lose_a_node:
          type: object
          required: ['yes', why]
          properties:
            'yes': {type: boolean}
            answer: {type: string, enum: ['yes', 'no', unknown], description: 'unknown: a report is missing or old'}
            why: {type: string}
        can_lose_a_zone:
          type: object
          description: Absent if no node has a zone
          required: ['yes', answer, why]
          properties:
            'yes': {type: boolean}
            answer: {type: string, enum: ['yes', 'no', unknown], description: 'unknown: a report is missing or old, or a node has no zone'}
            why: {type: string}
        zones:
          type: array
          description: Absent if no node has a zone
          items:
            type: object
            required: [nodes, voters, running]
            properties:
              name: {type: string, description: 'Absent for a node without a zone, which is a zone of its own'}
              nodes: {type: array, items: {type: string}, description: The names of its nodes}
              voters: {type: integer, description: The number of its nodes that are meant to vote}
              running: {type: integer, description: The number of its nodes that are known to be running}
        in_one_zone: {type: integer, description: Blobs whose copies are all in one zone; absent if no node has a zone}
        sites:
          type: array
          description: The active site, and then the standby site. Absent if the cluster has no standby site
          items: {$ref: '#/components/schemas/Site'}
        write_quorum: {type: integer, description: The most copies that a push to any repository waits for}
        space:
          type: object
          description: Of the active site. Only copies is present until every node with a share has reported its disk
          required: [copies]
          properties:
            copies: {type: integer, description: The number of copies that the figures assume}
            usable_bytes: {type: integer, description: 'The content that fits until the first disk is full, including what is stored already'}
            disk_bytes: {type: integer, description: 'The disks of all nodes with a share, without the space that they keep free'}
            limited_by: {type: string, description: The name of the node whose disk fills first}
        problems:
          type: array
          description: The first 32 problems of the cluster, causes before effects
          items:
            type: object
            required: [kind, urgent, text]
            properties:
              kind: {type: string, description: 'Such as sick, log_link, content_link, client_port, clone, standby_node, site_behind or unknown; later versions may add kinds'}
              urgent: {type: boolean, description: 'Clients may notice it, or data is in danger'}
              node: {type: string, description: The name of the node that has it; absent if it is the whole cluster's}
              other: {type: string, description: 'For a link, the name of the node at its other end'}
              text: {type: string}
              remedy: {type: string, description: Absent if the problem resolves automatically}
        warnings: {type: array, items: {type: string}, description: Problems that need attention}
        warning_codes:
          type: array
          description: The code of each entry of warnings, in the same order. It is certificate, fence, lost-changes or other-cluster, and later versions may add codes
          items: {type: string}
        unfenced:
          type: array
          description: Only after a take-over. The nodes that are not known to have left the old cluster
          items: {type: object, properties: {name: {type: string}, address: {type: string}}}
        created: {type: string, format: date-time, nullable: true, description: When the cluster was created or restored}
        last_backup: {type: string, format: date-time, nullable: true, description: When the last complete backup ended}
        last_partial_backup: {type: string, format: date-time, nullable: true, description: When the last backup without the bucket ended}
        bucket:
          type: object
          description: The bucket as this node sees it; absent if there is none
          required: [condition, waiting_bytes, missing_objects, cache_bytes, cache_limit_bytes]
          properties:
            condition:
              type: string
              enum: [up, down, foreign, unowned, expiring, read-only, failing]
              description: 'foreign: another cluster owns it; unowned: owner.json is missing; expiring: the credentials cannot be renewed; failing: writes or deletes fail'
            members:
              type: array
              description: The condition for each member that is reachable and has reported
              items:
                type: object
                required: [name, condition]
                properties: {name: {type: string}, condition: {type: string}}
            stored_bytes: {type: integer, description: Only for callers with audit}
            waiting_bytes: {type: integer, description: Content that waits to be written}
            dead_bytes: {type: integer, description: Objects that wait to be deleted; only for callers with audit}
            missing_objects: {type: integer, description: 'Objects that are lost, and not written again yet'}
            unreadable_objects: {type: integer, description: Those of the missing objects that the bucket does not return}
            lifecycle: {type: string, enum: [none, rule_found, unchecked], description: What the last verify learned about lifecycle rules; absent before the first}
            cache_bytes: {type: integer, description: "This node's cached copies, which can be evicted from its disk"}
            cache_limit_bytes: {type: integer}
        collection:
          type: object
          required: [state, why, due_leases, lag_seconds, starts_in_seconds]
          properties:
            state: {type: string, enum: [idle, running, waiting, stopped]}
            why: {type: string}
            due_leases: {type: integer, description: Expired leases that are not yet collected; counted up to 1000}
            lag_seconds: {type: integer, description: Age of the oldest of them}
            starts_in_seconds: {type: integer, description: Time until collection starts while it is waiting}
            last:
              type: object
              description: The latest series of collections without a pause of a minute, by any leader; absent before the first, and for callers without audit
              required: [began, ended, manifests, links, blobs, bytes]
    SigningKey:
      type: object
      required: [key, pem, cluster]
      properties:
        key: {type: string, description: In hex}
        pem: {type: string}
        cluster: {type: string}
        next:
          type: object
          description: The key that the next rotation will use; absent if none is prepared
          required: [key, pem]
          properties: {key: {type: string}, pem: {type: string}}
        former:
          type: array
          description: The replaced keys that are not forgotten, newest first
          items:
            type: object
            required: [key, pem, replaced]
            properties: {key: {type: string}, pem: {type: string}, replaced: {type: string, format: date-time}}
    Proof:
      type: object
      required: [id, repository, digest, closure, actor, time, blobs, bytes]
      properties:
        id: {type: string}
        repository: {type: string}
        digest: {type: string}
        closure: {type: string, description: Hash over all digests of the image's closure}
        actor: {type: string}
        time: {type: string}
        blobs: {type: integer}
        bytes: {type: integer}
        key: {type: string, description: 'The key of the first statement, or else the cluster''s public key (Ed25519), in hex'}
        copies: {type: integer, description: The lowest number of proven copies of any blob}
        cold_blobs: {type: integer, description: Blobs that are in the bucket and may leave the disks; absent if there are none}
        waiting: {type: array, items: {type: string}, description: Nodes of the active site that have not responded}
        statements:
          type: array
          items:
            type: object
            required: [node, name, blobs, bytes, root, damaged, time, signature, document]
            properties:
              root: {type: string, description: Equal for nodes with the same content}
              damaged: {type: array, items: {type: string}}
              document: {type: string, description: The signed text}
              signature: {type: string}
              key: {type: string, description: 'The public key that signed it, in hex; empty if that key was forgotten'}
    User:
      type: object
      required: [name, bindings]
      properties:
        name: {type: string}
        bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        deny: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: Denied even if another grant allows it}
        person: {type: string, description: "The person who owns this account; absent if it has no other owner"}
        person_removed: {type: boolean, description: 'In lists, as for a robot'}
        disabled: {type: boolean, description: 'In lists; present if its directory or issuer no longer confirms the person'}
        last_used: {$ref: '#/components/schemas/LastUsed'}
        last_login: {type: string, format: date-time, description: The last login to the web UI. Absent if none is recorded}
        unused_since: {$ref: '#/components/schemas/UnusedSince'}
        inherited: {$ref: '#/components/schemas/Inherited'}
    Robot:
      type: object
      required: [name, person, bindings, keys]
      properties:
        owner: {$ref: '#/components/schemas/Owner'}
        name: {type: string}
        person: {type: string}
        person_removed: {type: boolean, description: Present if the person's account was removed or disabled}
        last_used: {$ref: '#/components/schemas/LastUsed'}
        unused_since: {$ref: '#/components/schemas/UnusedSince'}
        inherited: {$ref: '#/components/schemas/Inherited'}
        bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        deny: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        keys:
          type: array
          items:
            type: object
            required: [name, made, expires, valid]
            properties:
              name: {type: string, description: The first characters of the key}
              made: {type: string, format: date-time}
              expires: {type: string, format: date-time}
              valid: {type: boolean}
              ends_soon: {type: boolean, description: Present if it is the newest key and expires soon or has expired}
              last_used: {$ref: '#/components/schemas/LastUsed'}
              unused_since: {$ref: '#/components/schemas/UnusedSince'}
              receiver: {type: string, description: 'The lead who received the key, and who counts as builder and requester of what it does'}
              pull_only: {type: boolean, description: 'With receiver. True while that account does not lead the robot''s team'}
    Inherited:
      type: object
      description: >-
        Only in lists. The permissions that a subject has through groups or that everyone has, each with "through".
        Absent if there are none
      properties:
        grants: {type: array, items: {type: object}}
        deny: {type: array, items: {type: object}}
    UserChange:
      type: object
      properties:
        password: {type: string}
        bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        deny: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        person: {type: string, description: "The person who owns this account; empty to remove the link"}
    Owner:
      type: string
      description: >-
        A pattern of repositories. Whoever has admin on all of it manages the setting. It is absent from a setting of
        the cluster. A request that omits it keeps it, and "" removes it. Only an administrator of the cluster changes it
    LastUsed:
      type: string
      format: date-time
      nullable: true
      description: The true last use may be up to 12 hours later. Absent below feature level 12, and from a single user
    UnusedSince:
      type: string
      format: date-time
      description: If last_used is null and the object is older than the recording of uses, the start of that recording
    RepositoryAccess:
      type: object
      required: [name, kind, actions, grants, deny]
      properties:
        name: {type: string}
        kind: {type: string, enum: [user, robot, trust, everybody]}
        pull_only: {type: boolean, description: 'Present if no valid key of the robot can write, because their receivers no longer lead its team'}
        actions: {type: array, items: {type: string}, description: 'What the account can do there, after deny rules and the stage''s settings'}
        grants: {type: array, items: {$ref: '#/components/schemas/Grant'}}
        deny: {type: array, items: {$ref: '#/components/schemas/Grant'}}
    Group:
      type: object
      required: [name, members, bindings]
      properties:
        owner: {$ref: '#/components/schemas/Owner'}
        inherited: {$ref: '#/components/schemas/Inherited'}
        name: {type: string}
        members: {type: array, items: {type: string}}
        bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        deny: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        outside: {type: array, items: {type: string}, description: 'Groups of directories and issuers whose people are members, as SOURCE:GROUP'}
    Directory:
      type: object
      required: [name, state, has_password, url]
      properties:
        name: {type: string}
        state: {type: string, enum: [answers, silent, lost], description: "lost means that the directory or issuer has not responded for a day, and its groups no longer apply"}
        silent_since: {type: string, format: date-time}
        has_password: {type: boolean}
        url: {type: string}
        user: {type: string}
        ca: {type: string}
        base: {type: string}
        group_base: {type: string}
        login_attribute: {type: string}
        user_filter: {type: string}
        recheck: {type: string}
        offline: {type: string}
        tls: {type: boolean}
    Subject:
      type: object
      required: [subject, has_password, grants, deny]
      properties:
        subject: {type: string}
        has_password: {type: boolean, description: 'Logs in with a password of this registry, unlike robots, groups and users of a directory or issuer'}
        grants: {type: array, items: {$ref: '#/components/schemas/Grant'}}
        deny: {type: array, items: {$ref: '#/components/schemas/Grant'}}
        kind: {type: string, enum: [user, robot, trust, group, anonymous], description: trust is the account of a trust rule}
        revision: {type: string, description: "Changes with the subject's password, person, owner, own grants and members, and with a robot's keys"}
        you: {$ref: '#/components/schemas/SubjectActions'}
        account:
          type: object
          properties:
            groups: {type: array, items: {type: string}}
            sources: {type: array, items: {type: string}, description: The directories and issuers that it is linked to}
            disabled: {type: boolean}
            last_login: {type: string, format: date-time, description: The last login to the web UI. Absent if none is recorded}
            last_used: {$ref: '#/components/schemas/LastUsed'}
            unused_since: {$ref: '#/components/schemas/UnusedSince'}
    SubjectActions:
      type: object
      description: What the caller may change about a subject
      required: [actions, grantable, key_days]
      properties:
        actions:
          type: object
          description: "By action: grants, add_deny, remove_deny, members, keys, person, owner, password or remove. Those that the caller's role never has are absent"
          additionalProperties:
            type: object
            required: [available]
            properties:
              available: {type: boolean}
              why: {type: string, description: Why it cannot work now}
        read_only: {type: string, description: "For a team's lead, why they can change nothing about this group or robot"}
        grantable: {type: array, items: {type: string}, description: The actions that the caller's new grants may have}
        key_days: {type: integer, description: The longest lifetime of a robot's key that the caller receives}
    AccountRights:
      type: object
      required: [reads, creates, grantable, key_days]
      properties:
        reads: {type: string, enum: [all, teams, own], description: "Whether the caller reads all accounts, the groups and robots of some teams, or only their own account and groups"}
        creates: {type: string, enum: [all, teams, none], description: "teams means only groups and robots, with an owner within administers"}
        grantable: {type: array, items: {type: string}, description: The actions that the caller's new grants may have}
        key_days: {type: integer, description: The longest lifetime of a robot's key that the caller receives}
    Grant:
      type: object
      required: [repositories, actions]
      properties:
        repositories: {type: string}
        actions: {type: array, items: {type: string}}
        through: {type: string, description: 'The group that has the grant, or anonymous; absent for the subject''s own'}
        administers_cluster: {type: boolean}
    Binding:
      type: object
      required: [repositories, actions]
      properties:
        repositories: {type: string}
        actions:
          type: array
          description: 'push contains add, retag, delete, attach and promote. In requests also a role: reader, developer, approver or auditor'
          items: {type: string, enum: [pull, push, approve, admin, add, retag, delete, attach, promote, audit, lease, reader, developer, approver, auditor]}
    Pipeline:
      type: object
      required: [name, number, revision, changed, by, document, change_waits]
      properties:
        owner: {$ref: '#/components/schemas/Owner'}
        name: {type: string}
        number: {type: integer}
        revision: {type: string}
        document:
          type: object
          description: >-
            As it was stored, without defaults. A stage without write is promotion-only, or open if it is the first and
            has no from. A promotion-only stage without from follows the stage before it.
          properties:
            forwardOnly: {type: boolean, default: true, description: 'A repeated request undoes no release and no rollback. With false, the check history only warns'}
        yaml: {type: string, description: The document as caisson pipeline show prints it. Present only if it was requested}
        base: {type: string, description: 'With yaml: stands for the document, the owner and the document that waits for a vote'}
        may_change: {type: boolean, description: 'With yaml: you may save or propose a new document'}
        why_not: {type: string, description: 'With yaml: why you may not, although you lead its team'}
        change_waits: {type: boolean, description: A change of it waits for approval}
        standing:
          type: object
          description: By stage, how much the caller has to do with it. Commands without --pipeline choose by this
          additionalProperties: {type: string, enum: [none, guest, reader, member]}
    Candidate:
      type: object
      required: [id, name, by, time, images, stages]
      properties:
        id: {type: string, description: SHA-256 over its sorted repositories and digests}
        images: {type: array, items: {type: object, required: [repo, digest]}}
        stages:
          type: array
          items:
            type: object
            required: [name, from, is_complete, images]
            properties:
              images: {type: array, items: {type: object, required: [repo, digest, tags, since]}}
    ReleaseImage:
      type: object
      required: [repository, digest]
      properties:
        repository: {type: string}
        digest: {type: string}
        version: {$ref: '#/components/schemas/Version'}
        tag: {type: string, description: Only in lists of tags}
        undoes: {type: object, nullable: true, description: 'Only for a restored release: the rollback that withdrew it'}
        is_withdrawn: {type: boolean, description: 'Only in an open promotion: the release is withdrawn already'}
    PromotionRequest:
      type: object
      description: It needs at least one entry in items or withdraw
      required: [pipeline, to]
      properties:
        pipeline: {type: string}
        kind:
          type: string
          enum: [promote, rollback, sync]
          description: "sync: only new attachments of images that the stage already has"
        to:
          description: The target stage. A list creates one linked promotion for each stage, or none
          oneOf: [{type: string}, {type: array, minItems: 1, maxItems: 15, items: {type: string}}]
        items:
          type: array
          maxItems: 200
          items:
            type: object
            required: [repo]
            properties:
              repo: {type: string}
              digest: {type: string}
              tag: {type: string}
              tags: {type: array, items: {type: string}}
              channels: {type: array, items: {type: string}}
        withdraw:
          type: array
          description: For a rollback, the releases to take out of the stage, by digest or tag
          maxItems: 200
          items:
            type: object
            required: [repo]
            properties:
              repo: {type: string}
              digest: {type: string}
              tag: {type: string}
              delete_tags: {type: array, maxItems: 16, description: Tags of the image to delete; this requires the permission delete, items: {type: string}}
              keep_release: {type: boolean, description: Only delete the tags}
              release: {type: string, description: 'The bad release, as a tag or digest. A name covers all its builds and variants. Each channel goes to its best remaining release, so no items are needed. It cannot be combined with keep_release'}
        revision: {type: integer, description: The revision whose releases the items of a rollback restore}
        revision_is_chosen: {type: boolean, description: 'The user chose the revision. Without this, a rollback that undoes a rollback or a withdrawal is refused (412, CONFLICT), unless forwardOnly is false'}
        preview_index: {type: integer, description: The rollback is superseded if the releases of its repositories changed between this index of the log and the request}
        hold: {type: string, enum: [stage, repository], description: 'The automatic promotions that a rollback with items, a revision or a named release holds. Default: stage with items or a revision, and otherwise none'}
        retire: {type: boolean, description: 'Allow withdrawing the last release of a repository, and keep none of its images for rollbacks'}
        expect: {type: object, additionalProperties: {type: string, nullable: true}}
        reason: {type: string, maxLength: 1024}
        answers:
          type: object
          description: Answers to the questions of the stage's checklists
          additionalProperties: {type: string}
        dry_run: {type: boolean}
        wait: {oneOf: [{type: integer, maximum: 60}, {type: string}], description: 'Seconds, or a duration such as 30s'}
    PromotionDryRun:
      type: object
      description: It has the members of a Promotion, except for the id, because nothing was stored
      required: [dry_run, pipeline, from, to, kind, state, requester, plan_hash, items, approvals]
      properties:
        dry_run: {type: boolean, enum: [true]}
    Promotion:
      type: object
      required: [id, pipeline, from, to, kind, state, requester, plan_hash, items, approvals]
      properties:
        marker: {type: string, description: 'Present in a response about one open promotion. It changes with its plan, its approvals and the results of its gates'}
        id: {type: string}
        kind: {type: string, enum: [promote, rollback, sync, automatic, import]}
        plan_number: {type: integer, description: 'While it is open: 1 for its first plan, and one more for each new plan'}
        state:
          type: string
          enum: [evaluating, awaiting_approval, blocked, ready, committed, rejected, cancelled, superseded]
        items:
          type: array
          items:
            type: object
            properties:
              version: {$ref: '#/components/schemas/Version'}
              is_unchanged: {type: boolean, description: 'Present if the promotion has several images, and moves no tag and changes no release in the target of this one'}
              tags:
                type: array
                description: >-
                  Each tag that the promotion sets, with the image that the tag pointed to before. expect is null for a
                  new tag
                items:
                  type: object
                  required: [name, expect]
                  properties: {expect_version: {$ref: '#/components/schemas/Version'}}
        moved:
          type: object
          description: 'After the commit, by REPOSITORY:TAG'
          additionalProperties: {type: object, required: [from, to], properties: {version: {$ref: '#/components/schemas/Version'}}}
        gates: {type: array, items: {$ref: '#/components/schemas/Gate'}}
        revision: {type: integer}
        raft_index: {type: integer}
        releases: {type: array, description: 'What it does in each target repository that the caller may see. This is not part of the plan''s hash', items: {$ref: '#/components/schemas/ReleaseEffect'}}
        withdrawn: {type: array, description: The releases that a rollback takes out of the stage, items: {$ref: '#/components/schemas/ReleaseImage'}}
        deleted_tags: {type: array, description: The tags that a rollback deletes, items: {$ref: '#/components/schemas/ReleaseImage'}}
        kept_tags:
          type: array
          description: For an open or committed rollback, up to 20 channel tags that stay on a withdrawn release, because they have no earlier one
          items: {type: object, required: [repository, tag, is_channel]}
        stops: {type: array, description: The open promotions that its withdrawals will stop, items: {type: string}}
        undoes: {type: array, description: The earlier rollbacks whose withdrawals an open rollback ends, items: {type: object, required: [promotion, revision, requester, reason, time]}}
        restores_revision: {type: integer, description: The revision whose releases a rollback restores}
        is_withdrawal: {type: boolean, description: 'Present if it only withdraws, and its items are the heads that take over'}
        end_reason: {type: string, description: Why it ended without a commit}
        promotions:
          type: array
          description: >-
            Only in the response to a request whose member "to" is a list: all its promotions, in the order of the
            request. The response itself is the one that is furthest from its commit, with a summary of all
          items: {type: object, required: [to, state, plan_hash]}
        linked:
          type: array
          description: The other promotions of the same request. Present only if the request had several stages
          items:
            type: object
            required: [id, to, state]
            properties:
              id: {type: string}
              to: {type: string}
              state: {type: string, enum: [open, committed, rejected, cancelled, superseded]}
        linked_omitted: {type: integer, description: The number of linked promotions that the caller may not see or that were removed from the history}
        linked_decisions:
          type: array
          description: Only in the response to a decision that lists linked promotions, with one entry for each
          items:
            type: object
            required: [is_recorded, promotion]
            properties:
              is_recorded: {type: boolean}
              code: {type: string, enum: [NOT_ELIGIBLE, CONFLICT]}
              message: {type: string, description: Why the decision was not recorded}
              promotion: {type: object, description: The linked Promotion}
        commit_error: {type: string, description: 'Only in a response about several linked promotions: why this one could not be committed, such as a read-only target'}
        is_fetching: {type: boolean, description: "Present only while the promotion waits solely for layers from the bucket, and this node knows of no outage or full disk"}
        receipts_pending: {type: boolean, description: Present only while the stage's receipts have not been stored yet}
        you:
          type: object
          description: The actions that the caller may take; only while it is open
          required: [may, why_not]
          properties:
            may: {type: array, items: {type: string, enum: [approve, reject, override, exempt, except, cancel]}, description: 'except: findings of a scan block it, and the caller may propose an exception'}
            overridable: {type: array, items: {type: string}, description: 'Present if may has override: the ids of the gates that stop the promotion and can be overridden'}
            owns_requester: {type: boolean, description: 'Present if the requester is another account of the caller, such as a robot that the caller owns'}
            approval_finishes: {type: boolean, description: 'With the approval of the caller, every gate would pass'}
            why_not: {type: string, nullable: true, description: Why the caller may not approve it; null if the caller may}
        is_repeat: {type: boolean, description: 'The request or decision repeats an earlier one, and has created or recorded nothing'}
        repetition:
          type: string
          enum: [key, open, achieved]
          description: >-
            Why a request created no promotion in this stage: its Idempotency-Key was used before, the caller's
            identical promotion was open, or it would change nothing. In the last case, also in a dry run, this is the
            last committed promotion that brought one of its images
        identical:
          type: object
          description: 'Only in the response to a request or a dry run: another open promotion with the same stage, images and tags'
          properties: {id: {type: string}, requester: {type: string}}
        short: {type: string, description: 'Only while it is open: what it waits for, in a few words. For a set, this names the first images that fail'}
        failed_images:
          type: array
          description: Present if it is blocked by images that the caller may see. It has an entry for each failure
          items: {$ref: '#/components/schemas/FailedImage'}
        again:
          type: object
          description: >-
            The same request with newer images in place of those that fail. Present if the source has such an image,
            and the caller may see all images. Not in lists
          required: [fixes, items, why_not]
          properties:
            fixes:
              type: array
              items:
                type: object
                required: [repo, tag, digest, image, replaces]
                properties:
                  repo: {type: string}
                  tag: {type: string}
                  digest: {type: string}
                  image: {type: string, example: api 2.1.1}
                  replaces: {type: string, example: api 2.1.0}
            items: {type: array, items: {type: object, required: [repo, digest, tags]}, description: The items of the new request}
            why_not: {type: string, nullable: true, description: Why the caller may not request it; null if the caller may}
        choices:
          type: object
          description: 'Only in a dry run of kind promote: what the request could also have'
          required: [channels, stages, questions]
          properties:
            channels: {type: array, items: {type: string}, description: "The stage's channels. If it has no rules for tags, those that the target of a single image has"}
            stages: {type: array, items: {type: string}, description: The other stages that take images from the same stage}
            questions: {type: array, items: {type: object, required: [id], properties: {id: {type: string}, text: {type: string}}}, description: Those of the stage's checklists}
        open_sets:
          type: array
          description: 'Only in a dry run of kind promote: up to 3 open promotions to the stage of whose services the request has some, but not all'
          items:
            type: object
            required: [id, is_superseded]
            properties:
              id: {type: string}
              is_superseded: {type: boolean, description: The request or its commit would end that promotion}
        brings_nothing: {type: boolean, description: "Only in the dry run of a sync: the stage has every attachment"}
    Gate:
      type: object
      required: [id, type, result, detail]
      properties:
        id: {type: string}
        type: {type: string}
        result: {type: string, enum: [pass, warn, pending, fail, overridden]}
        detail: {type: string}
        cause: {type: string, description: Only for a freeze that some users have agreed to exempt from. The detail without their count}
        short: {type: string, description: 'A few words that change only with the result, such as "1 of 2 approvals"'}
        have: {description: "The current value, as a number or text. Absent if the gate has nothing to count"}
        want: {description: 'The required value, likewise'}
        people:
          type: array
          description: >-
            The users who can still give a missing approval. "group:NAME" stands for members of a group who are unknown,
            or whom the caller may not see
          items: {type: string}
        lacks_people: {type: boolean, description: Present only if it is certain that too few people can approve}
        advice: {type: string, description: "Whom to ask for a missing approval, what to do if nobody can approve, or where to attach missing evidence. Show it instead of fix"}
        code: {type: string}
        fix: {type: string}
        fixes:
          type: array
          description: All steps that are left, where there are several; fix has the first. Only in explainPromotion
          items: {type: string}
        failures:
          type: array
          description: >-
            Everything that the gate has against single images. Only for one open promotion of several images, all of
            which the caller may see. Waiting for time or for a scan is not listed
          items: {$ref: '#/components/schemas/ImageFailure'}
        scan:
          type: object
          description: Of the scans that the gate waits for, the one that will take longest. Only in explainPromotion
          required: [scanner, is_running, position, wait_seconds, absent_since]
          properties:
            scanner: {type: string}
            is_running: {type: boolean}
            position: {type: integer, description: "1 if the scan is next. 0 if it is running, or is waiting for a newer database"}
            wait_seconds: {type: integer, nullable: true, description: An estimate}
            absent_since: {type: string, nullable: true, description: No worker has requested a job since this time}
        by_scanner: {type: boolean, description: The gate fails because of a result from one of the registry's scanners}
        ready_at: {type: string, format: date-time}
        evidence:
          type: array
          description: Manifests of the signatures and attestations behind the result
          items: {type: string}
    ImageFailure:
      type: object
      required: [repo, target, digest, image, code, short, detail, fix]
      properties:
        repo: {type: string}
        target: {type: string}
        digest: {type: string}
        image: {type: string, description: Its service and tag, example: api 2.1.0}
        code: {type: string}
        short: {type: string, example: e2e failed}
        detail: {type: string}
        fix: {type: string}
    FailedImage:
      type: object
      required: [repo, target, digest, image, gate, code, short]
      properties:
        repo: {type: string}
        target: {type: string}
        digest: {type: string}
        image: {type: string, description: Its service and tag, example: api 2.1.0}
        gate: {type: string}
        code: {type: string}
        short: {type: string, example: e2e failed}
        detail: {type: string, description: 'With the reason that a check has reported. Absent for the checks that every promotion has'}
    ServiceChanges:
      type: object
      required: [pipeline, from, to, has_hidden, services]
      properties:
        is_next_stage: {type: boolean, description: Only for two stages. True if images are promoted directly between them}
        has_hidden: {type: boolean, description: "The caller may not see some images. For two stages, it is false with ?repository=, and with a pattern that stays within the caller's permissions"}
        services: {type: array, items: {$ref: '#/components/schemas/ServiceChange'}}
        coverage: {type: object, properties: {same: {type: integer, description: The services with the same image in both stages}}}
        last: {$ref: '#/components/schemas/NextPage'}
    ServiceChange:
      type: object
      required: [name, source, target, change, before, after, vulnerabilities]
      properties:
        change: {type: string, enum: [new, upgrade, downgrade, rebuilt, different, none, other_versions, only_in_target, unknown]}
        other_versions: {type: array, items: {type: string}, description: 'Only for two stages. Those of the releases that are hotfixes after the leading release, or pre-releases above it'}
        notes: {type: array, items: {type: string}, description: 'Sentences about releases, withdrawals, and added and dropped platforms'}
        releases: {type: array, items: {$ref: '#/components/schemas/ServiceRelease'}, description: 'Only for two stages. The releases without a successor that the target lacks, the leading one first'}
        withdrawn: {type: array, items: {type: string}, description: 'Only for a rollback, in the first row of a repository. The digests that it withdraws'}
        before: {$ref: '#/components/schemas/ServiceImage'}
        after: {$ref: '#/components/schemas/ServiceImage'}
        vulnerabilities:
          type: object
          description: If the images cannot be compared, found has the known vulnerabilities of the new one
          required: [added, fixed, unknown]
          properties:
            added: {$ref: '#/components/schemas/ChangedVulnerabilities'}
            fixed: {$ref: '#/components/schemas/ChangedVulnerabilities'}
            found: {$ref: '#/components/schemas/ChangedVulnerabilities'}
            unknown: {type: string, nullable: true, description: 'Why added or fixed is null. Null if there is nothing to compare, as for a chart'}
            is_unscanned: {type: boolean, description: Whether the reason is an image without any scan. Only if added is null}
            has_scanners: {type: boolean, description: Whether the cluster has a scanner. Only if added is null}
        packages:
          type: object
          description: Only for one service. Each entry has a name, a purl that may be null, and the lists of versions before and after
          required: [added, removed, changed, unknown]
          properties:
            added: {type: array, nullable: true, items: {type: object}}
            removed: {type: array, nullable: true, items: {type: object}}
            changed: {type: array, nullable: true, items: {type: object}}
            unknown: {type: string, nullable: true, description: Why the lists are null. Null if there is nothing to compare}
            not_compared: {type: array, items: {type: string}, description: The other platforms of the new image}
            platform: {type: string, nullable: true, description: 'The platform that was compared: linux/amd64, or else the first'}
        tags: {type: array, items: {type: string}, description: 'With is_next_stage, the tags that a promotion of the difference sets on the leading release'}
        channels: {type: array, items: {type: string}, description: 'With is_next_stage, the channels that the target has now'}
        higher_channels: {type: array, items: {type: object}, description: 'With is_next_stage, the tag, digest, version and reason of those channels that the new image should not get. The reason is downgrade, pre_release (the channel is on a final release) or passed_over (the target got that final release when the source already had the pre-release)'}
        obstacle: {type: string, nullable: true, description: 'With is_next_stage, why a promotion of the difference cannot include this service'}
        is_denied: {type: boolean, description: 'With is_next_stage, whether the caller lacks a permission to promote this service'}
    ServiceRelease:
      type: object
      description: The members after is_leader are only present with is_next_stage
      required: [digest, tag, is_leader]
      properties:
        digest: {type: string}
        tag: {type: string, description: 'Its version, or else another of its tags in the source'}
        is_leader: {type: boolean}
        tags: {type: array, items: {type: string}, description: The tags that a promotion of the difference sets if it includes the release}
        tags_left_out: {type: array, items: {type: string}, description: 'Short tags that would move to a lower version or that the target does not accept, and tags beyond the limit of 16'}
        reason:
          type: string
          nullable: true
          enum: [not_leading, unused_variant, withdrawn, rejected, downgrade, replaced, tag_refused, leader_left_out, denied, null]
          description: Why a promotion of the difference passes over the release. Null if it includes the release
        detail: {type: string, nullable: true, description: The reason in words}
        rejection:
          type: object
          required: [promotion, by, time, comment]
          properties:
            promotion: {type: string}
            by: {type: string}
            time: {type: string, format: date-time}
            comment: {type: string, nullable: true, description: 'Null if there is none, or if the caller may not see all images of that promotion'}
    ServiceImage:
      type: object
      nullable: true
      description: Null if there is no image. Members are null if they are unknown
      required: [digest, version, commit]
      properties:
        digest: {type: string, nullable: true}
        version: {type: string, nullable: true}
        commit: {type: string, nullable: true}
    ChangedVulnerabilities:
      type: object
      nullable: true
      description: Null if unknown. Each vulnerability is counted once, with its worst severity
      required: [total, counts]
      properties:
        total: {type: integer}
        excepted: {type: integer, description: Only for added ones. How many of them exceptions cover}
        counts: {$ref: '#/components/schemas/Severities'}
        list: {type: array, items: {$ref: '#/components/schemas/ChangedFinding'}, description: Only for one service. The 1000 most severe}
    ChangedFinding:
      type: object
      description: A vulnerability that a release adds or fixes
    ReleaseState:
      type: object
      required: [state, reason, summary, promotion, revision]
      properties:
        state: {type: string, enum: [current, replaced, withdrawn]}
        reason: {type: string, enum: [leads, beside, channel, successor, rollback, request], description: 'leads: it is the leading release, which is the head of the main channel'}
        summary: {type: string, description: 'The state and its reason in words, such as replaced by 1.5.0'}
        promotion: {type: string, nullable: true, description: 'The one by which it entered, was replaced or was withdrawn; null if that is not recorded'}
        revision: {type: integer, nullable: true, description: That of the promotion}
    Situation:
      type: object
      description: The state of an image in its repository, the quarantines that cover it, and what the caller can do with it
      required: [repository, digest, holds, actions]
      properties:
        repository: {type: string}
        digest: {type: string}
        pipeline: {type: string, description: This and stage are absent if the repository is in no stage}
        stage: {type: string}
        tag: {type: string, description: The tag under which it is promoted. It is absent if the image has none}
        state: {type: string, enum: [current, replaced, withdrawn], description: It is absent if the image is no release}
        withdrawal: {$ref: '#/components/schemas/Withdrawal'}
        holds: {type: array, items: {$ref: '#/components/schemas/Hold'}}
        actions: {type: array, items: {$ref: '#/components/schemas/Action'}}
    Action:
      type: object
      description: An action without a code is available. Its request would succeed, or wait for the gates or the end of a freeze
      required: [action]
      properties:
        action: {type: string, enum: [promote, retag, rollback, withdraw, delete_tags, quarantine], description: 'retag is a promotion that gives further tags to an image that has arrived'}
        to: {type: string, description: The stage that it changes}
        code: {type: string, description: 'Why it is not available: ARRIVED, REQUESTED, RULED_OUT, WITHDRAWN, QUARANTINED, DENIED, READ_ONLY, FIRST_RELEASE, REFUSED, or the code of a check that fails'}
        why_not: {type: string, description: The same in words}
        delay: {type: string, description: The freeze for which it would wait}
        promotion: {type: string, description: 'With REQUESTED, the id of the open promotion'}
        release: {type: string, description: 'For a rollback, the tag or digest by which to name the release'}
        warning: {$ref: '#/components/schemas/HistoryWarning'}
        rejection:
          type: object
          description: Present if the warning is WAS_REJECTED. The reason requires permission to see all images of that promotion
          required: [id, by, reason, since]
          properties: {id: {type: string}, by: {type: string}, reason: {type: string}, since: {type: string, format: date-time}}
        withdrawal: {$ref: '#/components/schemas/Withdrawal'}
    Withdrawal:
      type: object
      nullable: true
      description: The rollback by which the image is withdrawn from the stage; null if there is none, or if it was removed from the history
      required: [promotion, revision, requester, reason, time]
      properties:
        is_by_name: {type: boolean, description: 'It was withdrawn on request, and not by a rollback'}
        promotion: {type: string}
        revision: {type: integer}
        requester: {type: string}
        reason: {type: string}
        time: {type: string, format: date-time}
    StageSituation:
      type: object
      required: [name, from, freezes]
      properties:
        name: {type: string}
        from: {type: string, nullable: true, description: The previous stage}
        also_from: {type: array, items: {type: string}, description: "Further stages that must have the images, if there are any"}
        repositories: {type: string, description: Its pattern}
        freezes: {type: array, items: {$ref: '#/components/schemas/Hold'}, description: 'The holds that stop some promotions to it, now or later'}
        may_pull_all: {type: boolean, description: False if lists may leave out repositories from which the caller may not pull}
        may_freeze: {type: boolean, description: Whether the caller can freeze all of it}
        may_freeze_in: {type: array, items: {type: string}, description: Patterns of repositories that the caller can freeze in it}
    ReleaseEffect:
      type: object
      description: >-
        For an open promotion or a dry run, what a commit would do now. For a committed one, what it did, if that
        changed the releases and is still in the history
      required: [repository, summary, entering, replaced, beside, leader]
      properties:
        repository: {type: string}
        summary: {type: string, description: 'Such as 1.5.0 replaces 1.4.0'}
        entering: {type: array, items: {$ref: '#/components/schemas/NamedRelease'}}
        replaced: {type: array, items: {$ref: '#/components/schemas/NamedRelease'}}
        beside: {type: array, description: The other releases that stay current, items: {$ref: '#/components/schemas/NamedRelease'}}
        leader: {allOf: [{$ref: '#/components/schemas/NamedRelease'}], nullable: true}
        channels:
          type: array
          description: Only for an open rollback or its dry run. What each channel of the repository serves
          items:
            type: object
            required: [name, before, after]
            properties:
              name: {type: string, description: 'Its tag, or - for a main channel without a tag'}
              before: {$ref: '#/components/schemas/ServedRelease'}
              after: {$ref: '#/components/schemas/ServedRelease'}
    ServedRelease:
      type: object
      nullable: true
      description: Null if the channel serves nothing
      required: [digest, name, is_withdrawn]
      properties:
        digest: {type: string}
        name: {type: string, description: As in NamedRelease}
        is_withdrawn: {type: boolean}
    RecordedRelease:
      type: object
      required: [name, digest, entered, is_present]
      properties:
        name: {type: string}
        digest: {type: string}
        entered: {type: string, format: date-time}
        is_present: {type: boolean, description: The repository still has its image}
        is_quarantined: {type: boolean, description: Only if true}
        is_head: {type: boolean, description: Only in the releases of a channel}
        has_led: {type: boolean, description: 'Only in the releases of a channel. It is or was its head'}
        withdrawal:
          type: object
          description: Only if it is withdrawn. It has only the time if the rollback was removed from the history
          required: [time]
          properties:
            time: {type: string, format: date-time}
            promotion: {type: string}
            requester: {type: string}
            reason: {type: string}
    NamedRelease:
      type: object
      required: [digest, name]
      properties:
        digest: {type: string}
        name: {type: string, description: 'Its version, or else a tag that is no channel, or else the start of its digest'}
    NewestTag:
      type: object
      required: [tag, digest, since, by, version, has_version_tag, channels]
      properties:
        tag: {type: string}
        digest: {type: string}
        since: {type: string, format: date-time}
        by: {type: string}
        version: {$ref: '#/components/schemas/Version'}
        has_version_tag: {type: boolean, description: Whether the version is a tag in this repository}
        state: {type: string, enum: [current, replaced, withdrawn], description: Present together with current_releases}
        channels:
          type: array
          description: The repository's channels. Outside promotion-only stages, only this image's channels
          items:
            type: object
            required: [tag, digest, version]
            properties: {tag: {type: string}, digest: {type: string}, version: {$ref: '#/components/schemas/Version'}}
    Version:
      type: string
      nullable: true
      description: >-
        The tag that best identifies an image's version. If the image has only channels, such as stable, this is its
        version in an earlier stage that the caller can pull from, or null
    Severities:
      type: object
      description: Numbers of vulnerabilities
      required: [critical, high, medium, low, unknown]
      additionalProperties: {type: integer}
    SearchCoverage:
      type: object
      description: >-
        The images that this page of a vulnerability or package search has covered, among those that the caller can
        pull. Add up the numbers from all pages. Each platform of an index is counted as an image. Attached SBOMs are
        not searched
      required: [complete, incomplete, unreadable, not_scanned]
      properties:
        complete: {type: integer, description: Searched in full}
        outdated: {type: integer, description: 'Searched in full, but a result is from an older database or a former key of its scanner'}
        incomplete: {type: integer, description: 'A report has a gap, lacks the list of packages that the search needs, has more findings than are listed, or was not read'}
        unreadable: {type: integer, description: No node could provide the findings}
        unverified: {type: integer, description: 'Among the incomplete and unreadable ones, those with an attachment that is not verified yet'}
        too_large: {type: integer, description: 'Among them, those with a report that was too large to read in full'}
        not_scanned: {type: integer, description: 'Without a result or a verified report, including platforms that a remote has not fetched'}
    ScanOutcome:
      type: string
      enum: [clean, findings, incomplete]
      description: An incomplete result can also have findings, and is never reported as clean
    StageImage:
      type: object
      required: [repository, digest, version, tags, runs_in, is_image, counts, unknown, verdict, gates, is_cut]
      properties:
        repository: {type: string}
        digest: {type: string}
        version: {$ref: '#/components/schemas/Version'}
        tags: {type: array, items: {type: string}, description: The first 50}
        runs_in: {type: array, items: {type: string}, description: The holders of its first 50 leases}
        is_image: {type: boolean, description: 'False for a chart or other data, which needs no scan'}
        counts:
          type: object
          nullable: true
          description: Findings by severity, including those with an exception. Null if there is no report
          additionalProperties: {type: integer}
        unknown:
          type: string
          nullable: true
          enum: [not_scanned, incomplete, unreadable, unverified, outdated, undecided, null]
          description: Why the counts may be too low, or why a gate is undecided. Null if everything is known
        verdict: {type: string, enum: [pass, fail, unknown, unchecked], description: 'Of the evidence gates; unchecked if the stage has none'}
        gates:
          type: array
          description: The evidence gates that do not pass
          items:
            type: object
            required: [id, type, result, code, detail]
            properties:
              id: {type: string}
              type: {type: string}
              result: {type: string, enum: [fail, unknown, warn]}
              code: {type: string}
              detail: {type: string}
        findings:
          type: array
          description: Only with the parameter severity. The most severe come first
          items:
            type: object
            required: [vulnerability, package, version, severity, is_fixable, fixed_in]
            properties:
              vulnerability: {type: string}
              package: {type: string, nullable: true}
              version: {type: string, nullable: true}
              severity: {type: string}
              is_fixable: {type: boolean}
              fixed_in: {type: string, nullable: true}
              exception: {type: object, required: [name, reason, author, until], description: The exception that covers it}
        is_cut: {type: boolean, description: The list of findings may lack some of the requested severities}
    Vulnerabilities:
      type: object
      nullable: true
      description: >-
        From the results of the registry's scanners and the newest verified report of each scanner and signer, about the
        image and each of its platforms. Only on request; null where neither a scanner nor a pipeline's keys apply
      required: [counts, reports, unscanned, unverified, is_cut]
      properties:
        outcome: {$ref: '#/components/schemas/ScanOutcome'}
        counts: {$ref: '#/components/schemas/Severities'}
        reports:
          type: array
          description: If there are no reports, the counts are meaningless
          items: {$ref: '#/components/schemas/ScanReport'}
        failures: {type: array, items: {$ref: '#/components/schemas/FailedScan'}, description: Scans whose last tries failed}
        waiting: {type: integer, description: Scans of its platforms that have no result or failure yet}
        unscanned: {type: array, items: {type: string}, description: Platforms without a report}
        absent: {type: array, items: {type: string}, description: 'Those of them that the repository does not have, as when a remote has not fetched them'}
        unverified: {type: integer, description: 'Attachments that are not verified yet, which may be newer reports'}
        refused: {type: array, items: {$ref: '#/components/schemas/RefusedReport'}, description: 'Attachments whose report was refused and is not replaced yet, at most one for each manifest; is_cut is set too'}
        has_scanner: {type: boolean, description: 'Only without reports. Whether a scanner of the registry covers the repository'}
        is_cut: {type: boolean, description: 'Some reports are too long, or too many, to read'}
        is_unreadable: {type: boolean, description: 'The findings of a result could not be loaded now, so the list and the counts may be short; is_cut is set too'}
        list:
          type: array
          description: Most severe first, and up to 7 MiB. A finding that several reports have is listed once
          items: {$ref: '#/components/schemas/ReportedFinding'}
        advisories: {allOf: [{$ref: '#/components/schemas/Advisories'}], description: Only on request. Those of this page of the list}
        last: {type: string, nullable: true, description: Pass this value to get the next page of the list. Null on the last page}
    ScanReport:
      type: object
      required: [platform, scanner, signer, time, is_deleted]
      properties:
        signer: {type: string, description: 'A key of the pipeline, or a scanner of the registry'}
        is_attached: {type: boolean, description: False for the result of a scanner of the registry}
        attachment: {type: string, description: 'With advisories, the id of an attached report'}
        is_too_large: {type: boolean, description: 'Only if it was refused for its size, so that its counts are meaningless'}
        counts: {$ref: '#/components/schemas/Severities'}
        nothing: {type: string, nullable: true, description: Why the scanner found nothing to scan}
        outcome: {$ref: '#/components/schemas/ScanOutcome'}
        incomplete:
          type: array
          description: What the scanner could not check
          items: {$ref: '#/components/schemas/ScanGap'}
        database_time: {type: string, format: date-time, nullable: true}
        system: {type: string, nullable: true, description: 'Such as debian 12.1; not of attached reports'}
        packages: {type: integer, description: Absent for attached reports}
    FailedScan:
      type: object
      required: [platform, signer, time, cause]
    RefusedReport:
      type: object
      required: [platform, digest, cause]
    ScanGap:
      type: object
      required: [reason, text]
      properties:
        reason: {type: string, enum: [unidentified_archives, unread_system, unsupported_system, end_of_life, unknown_layers, unsupported_language, old_worker]}
        text: {type: string}
    ReportedFinding:
      type: object
      required: [vulnerability, package, version, severity, is_fixable, fixed_in]
      properties:
        aliases: {type: array, items: {type: string}, description: Its other IDs}
        purl: {type: string, nullable: true, description: The package URL}
        paths: {type: array, items: {type: string}, description: 'Up to 1,000 places of the package'}
        more_paths: {type: integer, description: 'The number of the others, if there are any'}
        title: {type: string, description: 'With advisories. Like score and url, only if it differs from that of its ID there'}
        score: {type: number}
        url: {type: string}
        platforms: {type: array, items: {type: string}, description: Those of an index in which it was found}
        exception: {$ref: '#/components/schemas/FindingException'}
    Advisories:
      type: object
      description: What reports say about vulnerabilities, by id. Each field is present only if the report has it
      additionalProperties: {$ref: '#/components/schemas/Advisory'}
    Advisory:
      type: object
      properties:
        title: {type: string, description: 'Or the start of the description, up to 160 bytes'}
        score: {type: number, description: The CVSS base score}
        url: {type: string, description: Always begins with https}
    ImagePlace:
      type: object
      description: The fields after repository are present if that is in a stage, unless the caller has no login
      required: [repository]
      properties:
        repository: {type: string}
        pipeline: {type: string}
        stage: {type: string}
        position: {type: integer, description: 'That of the stage in its pipeline, from 0'}
        state: {type: string, enum: [current, replaced, withdrawn], description: That of the release in the stage}
    FindingException:
      type: object
      description: The exception that covers a finding in this repository. It is absent if there is none
      required: [name, reason, author, until]
      properties:
        name: {type: string}
        reason: {type: string}
        author: {type: string}
        until: {type: string, format: date-time}
    HistoryWarning:
      type: object
      description: What the check history says against an image. The text may quote a user's reason
      required: [code, text]
      properties:
        code: {type: string, enum: [WAS_WITHDRAWN, WAS_REPLACED, WAS_REJECTED, OLDER_RELEASE, VERSION_TAKEN]}
        text: {type: string}
    BoardImage:
      type: object
      required: [name, cells]
      properties:
        name: {type: string, description: 'The common part of the names of its repositories, such as web for dev/shop/web and prod/shop/web'}
        hidden_in: {type: array, items: {type: string}, description: The stages in which the caller may not pull it}
        cells:
          type: array
          description: One for each stage, in the order of stages; null if the image is not there, and has neither an open promotion into it nor a warning
          items:
            type: object
            nullable: true
            required: [repository, newest, promotions, may_promote]
            properties:
              repository: {type: string}
              newest: {allOf: [{$ref: '#/components/schemas/NewestTag'}], nullable: true}
              current: {allOf: [{$ref: '#/components/schemas/NewestTag'}], description: 'The leading release, if it is not the image of the newest tag, as after a backport or a rollback'}
              current_releases: {type: integer, description: 'Their number, including the leader. It is absent if newest is null'}
              is_incomplete: {type: boolean, description: The repository has more current releases or channels than are recorded}
              situation: {allOf: [{$ref: '#/components/schemas/Situation'}], description: 'That of the leading release, with only the action promote'}
              is_behind: {type: boolean, description: 'The source stage has another leading release, which is no downgrade and is not ruled out'}
              warning: {$ref: '#/components/schemas/HistoryWarning'}
              is_source_ruled_out: {type: boolean, description: 'Present with warning, which is about the leading release of the source stage. True if this stage has withdrawn that release, or forward_only would refuse it'}
              promotions:
                type: array
                description: Open promotions into this stage, most recent request first
                items:
                  type: object
                  required: [id, kind, tag, digest, state, short, requester, since, waits_for_you]
                  properties:
                    id: {type: string}
                    kind: {type: string}
                    tag: {type: string, nullable: true, description: The first of the tags that it sets}
                    tags: {type: array, items: {type: string}, description: All of them}
                    version: {$ref: '#/components/schemas/Version'}
                    digest: {type: string}
                    state: {type: string, enum: [evaluating, awaiting_approval, blocked, ready, superseded], description: 'For this image. If only other images block the promotion, it is evaluating'}
                    short: {type: string, description: 'Why this image has not entered, in a few words, such as "e2e failed" or "waits for api 2.1.0"'}
                    fix: {type: object, required: [tag, digest], properties: {tag: {type: string}, digest: {type: string}}, description: 'Present if this image fails, and the caller may request the promotion again with this newer one. See "again" of Promotion'}
                    requester: {type: string}
                    since: {type: string, format: date-time}
                    waits_for_you: {type: boolean}
                    warned: {type: array, items: {type: string}, description: The ids of the gates with mode warn that fail}
                    is_unchanged: {type: boolean, description: As in the items of a promotion}
                    warning: {$ref: '#/components/schemas/HistoryWarning'}
                    withdrawn: {type: array, description: 'The releases that a rollback takes out of this repository. If no image enters, digest and version are those of the first that leaves', items: {type: object, required: [digest, version]}}
                    deleted_tags: {type: array, items: {type: object, required: [digest, tag]}}
              may_promote: {type: boolean, description: Whether the caller can request promotions of its images into the next stages}
    Readme:
      type: object
      required: [source, text, tree, is_cut]
      properties:
        source:
          type: object
          nullable: true
          required: [tag, digest, attachment]
          properties:
            tag: {type: string, nullable: true, description: Null only with the parameter digest}
            digest: {type: string}
            attachment: {type: string, nullable: true, description: 'Its digest; null: the text is an annotation'}
            is_packed: {type: boolean, description: 'Present if the text is the README inside a Helm chart, a model or another artifact, and not an annotation. It is used if the featured or requested one has no attached README'}
        attachment_problem: {type: string, description: 'Present if an attached README or the README.md of an artifact was passed over, with the reason. It may have at most 1 MiB'}
        licenses: {type: array, items: {type: string}, description: 'Present if the front matter, which the text omits, names any'}
        markdown_problem: {type: string, description: 'Present if the Markdown could not be parsed within 1 s of CPU time and 16 MiB of memory, with the reason. The tree then has the text in one pre element'}
        chart_problem: {type: string, description: 'Present if the README inside the chart could not be read, with the reason. The archive may have at most 4 MiB, and only its first 32 MiB are unpacked'}
        text: {type: string}
        tree:
          type: array
          description: >-
            Strings, and objects with "element" and "children", which is such a list again. Elements are heading (with
            "level"), a (with "href": http, https or mailto), ol (with "start"), and p, blockquote, ul, li, hr, br, pre,
            code, em, strong, s, table, thead, tbody, tr, th, td. Of HTML and pictures only the text stays
          items: {}
        is_cut: {type: boolean, description: "It has more than 64 KiB or 5,000 elements, and the rest is omitted"}
    Attachment:
      type: object
      description: >-
        The fields from facts onward are the attachment's content, which the list omits. Text is truncated after 500
        bytes
      required: [id, kind, subject, platform, state, signers]
      properties:
        id: {type: string, description: 'The digest of the layer, or SCANNER@DIGEST'}
        kind: {type: string, enum: [sbom, provenance, signature, scan, other]}
        media_type: {type: string}
        type: {type: string, description: The predicate type of a statement}
        bytes: {type: integer}
        manifest: {type: string, description: The manifest that has the layer}
        scanner: {type: string, description: The scanner of the registry that found these packages}
        subject: {type: string, description: 'The image that it is attached to, or one of its platforms'}
        platform: {type: string, nullable: true}
        state: {type: string, enum: [verified, not verified, refused, unsigned, scanned], description: By the keys of the repository's pipeline}
        is_unchecked: {type: boolean, description: Present if the state is refused only because the pipeline has no signing key and no root}
        signers:
          type: array
          description: Only verified ones
          items:
            type: object
            required: [name, identity]
            properties:
              name: {type: string}
              identity: {type: string, nullable: true}
        refusal: {type: string, description: Why a layer of its manifest was refused}
        problem: {type: string, description: Why the content cannot be read}
        facts: {type: object, additionalProperties: {type: string}, description: "Whichever of these the document contains: format, tool and created, or source, ref, builder, build_type, run, started and finished"}
        items:
          type: array
          description: Packages, or the inputs of the build, in the document's order
          items:
            type: object
            required: [name]
            properties:
              name: {type: string}
              version: {type: string}
              type: {type: string, description: 'Such as deb or npm'}
              license: {type: string}
              purl: {type: string}
              digest: {type: string}
        advisories: {allOf: [{$ref: '#/components/schemas/Advisories'}], description: Only of a verified scan report}
        total: {type: integer}
        found: {type: integer, description: The items that match q}
        is_cut: {type: boolean, description: It has more items than total}
        last: {type: string, nullable: true, description: Pass this value to get the next page. Null on the last page}
    Image:
      type: object
      required: [repository, digest, media_type, tags, annotations, platforms, platform, bytes, layers, config, commit]
      properties:
        repository: {type: string}
        digest: {type: string}
        media_type: {type: string}
        type: {type: string, description: 'image, or the artifact''s type'}
        kind: {type: string, description: 'image, chart, model or artifact'}
        licenses: {type: array, items: {type: string}, description: "From its annotations, and from a model's config"}
        tags: {type: array, items: {type: string}, description: The tags that name it in this repository}
        chart_version: {type: string, description: 'Only for a chart that has its version as a tag. The value for --version in Helm'}
        version: {$ref: '#/components/schemas/Version'}
        vulnerabilities: {$ref: '#/components/schemas/Vulnerabilities'}
        annotations: {type: object, additionalProperties: {type: string}}
        platforms:
          type: array
          description: Of an index; one without a name for a single image
          items:
            type: object
            required: [platform, digest, bytes]
            properties: {platform: {type: string, nullable: true}, digest: {type: string}, bytes: {type: integer}}
        platform: {type: string, nullable: true, description: The platform that the following fields describe}
        bytes: {type: integer, description: Of its layers}
        layers:
          type: array
          items:
            type: object
            required: [digest, bytes, command]
            properties:
              digest: {type: string}
              bytes: {type: integer}
              file: {type: string, description: "Its name, if an artifact's manifest gives one"}
              command: {type: string, nullable: true, description: "The instruction that created the layer, from the image's history"}
        config:
          type: object
          nullable: true
          description: 'The image''s own settings for running it; null if it has no such document'
          required: [created, user, entrypoint, command, directory, environment, ports, volumes, labels]
          properties:
            platform: {type: string, nullable: true, description: 'Such as linux/arm64'}
            created: {type: string, nullable: true}
            user: {type: string, nullable: true}
            entrypoint: {type: array, nullable: true, items: {type: string}}
            command: {type: array, nullable: true, items: {type: string}}
            directory: {type: string, nullable: true}
            environment: {type: object, additionalProperties: {type: string}}
            ports: {type: array, items: {type: string}}
            volumes: {type: array, items: {type: string}}
            labels: {type: object, additionalProperties: {type: string}}
        commit: {type: string, nullable: true, description: 'The commit of the source, from its job, its annotations or its labels'}
        differences:
          type: object
          description: From the image in compare to this one; only with compare
          required: [repository, digest, commits, bytes, platforms, layers, settings]
          properties:
            repository: {type: string}
            digest: {type: string, description: The digest of the previous image}
            version: {$ref: '#/components/schemas/Version'}
            commits: {type: array, items: {type: string, nullable: true}, minItems: 2, maxItems: 2, description: Before and after}
            bytes: {type: integer, description: By how much its layers are larger}
            platforms:
              type: object
              required: [added, removed]
              properties: {added: {type: array, items: {type: string}}, removed: {type: array, items: {type: string}}}
            layers:
              type: object
              required: [same, added, removed]
              properties:
                same: {type: integer}
                added: {type: array, items: {type: object, required: [digest, bytes, command]}}
                removed: {type: array, items: {type: object, required: [digest, bytes, command]}}
            settings:
              type: array
              description: Config fields that differ. Each variable and label is listed separately
              items:
                type: object
                required: [name, before, after]
                properties:
                  name: {type: string, description: 'Such as user, environment.PATH or labels.version'}
                  before: {description: null if it was not there}
                  after: {description: null if it is not there}
    Deletion:
      type: object
      required: [repository, tags, manifests, since, is_done]
      properties:
        repository: {type: string}
        tags: {type: integer}
        manifests: {type: integer}
        since: {type: string, format: date-time, description: 'With this time, /api/v1/deleted lists it'}
        until: {type: string, format: date-time, nullable: true, description: The end of the undo period}
        is_done: {type: boolean}
    Finding:
      type: object
      required: [vulnerability, package, version, severity, is_fixable, repository, digest, tags, pipeline, stage, runs_in]
      properties:
        vulnerability: {type: string, nullable: true, description: Null only with installed}
        package: {type: string, nullable: true}
        version: {type: string, nullable: true}
        severity: {type: string, nullable: true, description: Null only with installed}
        is_fixable: {type: boolean}
        aliases: {type: array, items: {type: string}, description: Its other IDs}
        purl: {type: string, nullable: true, description: The package URL}
        paths: {type: array, items: {type: string}, description: 'Up to 1,000 places of the package'}
        more_paths: {type: integer, description: 'The number of the others, if there are any'}
        fixed_in: {type: string, nullable: true, description: 'The version of the package with the fix, if it is known'}
        exception: {$ref: '#/components/schemas/FindingException'}
        repository: {type: string}
        digest: {type: string, description: Of the image that was scanned}
        tags: {type: array, items: {type: string}}
        pipeline: {type: string, nullable: true}
        stage: {type: string, nullable: true}
        runs_in: {type: array, items: {type: string}, description: The holders of leases on it}
        found_by: {type: string, description: 'A scanner of the registry, or else the signer of a report'}
        rank: {type: integer, description: Lower values are more urgent. Images in a final stage and running images come first}
        mended_by:
          type: object
          nullable: true
          description: >-
            The first later release in which found_by did not find the vulnerability, using a database at least as new.
            The search covers the 20 newest images of the repository, and then those of each earlier stage
          required: [repository, tag, digest, stage]
    Quota:
      type: object
      required: [repositories, max_bytes, max_tags, bytes, tags]
      properties:
        repositories: {type: string, description: Its pattern}
        max_bytes: {type: integer, nullable: true}
        max_tags: {type: integer, nullable: true}
        bytes: {type: integer, description: The used space}
        tags: {type: integer}
        is_cache: {type: boolean, description: 'A cache has the same pattern, so images are evicted to make room'}
    RepositoryTags:
      type: object
      required: [name, tags]
      properties:
        name: {type: string}
        tags:
          type: array
          items:
            type: object
            required: [name, digest, since, by, promotion]
            properties:
              since: {type: string, format: date-time, nullable: true, description: 'With rollback, null if the tag has never pointed to this image'}
              version: {type: string, nullable: true, description: 'With versions or rollback: the version of the image, or null if it is unknown'}
              current:
                type: object
                nullable: true
                description: 'With rollback: the image that the tag points to now, or null if the tag was deleted'
                required: [digest, version]
              undoes:
                type: object
                nullable: true
                description: 'With rollback: the earlier rollback that withdrew this image, if the history has one'
                required: [promotion, revision, requester, reason, time]
              vulnerability_counts:
                type: object
                nullable: true
                description: 'With rollback: lower bounds of the findings in this image by severity, or null if it has no scan. Absent if the page has too many scans to read'
    Status:
      type: object
      required: [context, reporter, state, url, description, time, until]
      properties:
        state: {type: string, enum: [pending, success, failure, error]}
        pipelines: {description: 'The names of the pipelines in which it was reported, or null if it was reported for the digest alone'}
    PlatformStatuses:
      type: array
      description: For an index that the caller may pull, up to 1,000 reports about its images
      items: {allOf: [{$ref: '#/components/schemas/Status'}, {type: object, required: [image, platform]}]}
    Hold:
      type: object
      required: [id, kind, reason, by, since, until]
      properties:
        kind: {type: string, enum: [freeze, quarantine, automatic]}
        owner: {type: string, enum: [cluster, team], description: Only administrators of the cluster can lift a hold of the cluster}
        may_lift: {type: boolean, description: 'In lists and situations: whether the caller can lift it'}
        scheduled: {type: boolean, description: 'Present until a scheduled freeze starts, at since'}
        platforms: {type: array, items: {type: string}, description: 'In the list of holds, for the quarantine of an index: up to 256 of the platforms that it covers and that the caller may read'}
    AuditVote:
      type: object
      description: The people behind a change that took effect by a vote, whose actor is the last approver. An entry has it only with a sentence
      required: [proposer, approvers]
      properties:
        proposer: {type: string}
        approvers: {type: array, items: {type: string}}
    AuditEntry:
      type: object
      required: [number, time, raft_index, actor, kind, details, previous, from, action, object, before, after, origin]
      properties:
        from: {description: "The client's IP address as a string, or null if a node acted automatically"}
        digest: {description: 'The hash that the next record has as previous; null if parts of this one are hidden'}
        action: {type: string, description: The same as kind}
        sentence: {type: string, description: 'Describes the record in one sentence of at most 1,024 bytes, with the values before and after; the wording may change; only with sentences=true'}
        vote: {$ref: '#/components/schemas/AuditVote'}
        readable: {type: boolean, description: "Only with a sentence, and only if true: the caller can open the record's promotion, or the image of its check or quarantine"}
        object: {type: string, description: 'The changed object, or the promotion or pipeline'}
        before: {description: 'An object with the old values; null for something new'}
        after: {description: 'An object with the new values; null if it was removed'}
        origin: {description: 'An Origin if a job did it; otherwise null'}
