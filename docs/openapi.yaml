openapi: 3.0.3
info:
  title: Caisson
  version: v1
  description: >-
    The management API of a Caisson registry. Push and pull images through the OCI distribution API
    under /v2. Any node handles any request. A write returns once a quorum has stored it and this node has
    applied it; X-Raft-Index contains its log index. Reads are linearizable, and their X-Raft-Index is that
    of the state that they show. With `?consistency=stale` a node returns its own state, even without a
    quorum, and says so in X-Caisson-Consistency.
    X-Min-Raft-Index requires a state of at least that index. All methods but GET, HEAD and OPTIONS answer
    requests from a browser page of another web site with 403 CROSS_SITE. A member of a body that is
    unknown or of another type than described here is refused by name, with 400. x-caisson-right is the
    right that an operation takes; docs/reference/api.md explains them.
    A dry run is the same request to /api/v1/dry-run/REST in place of /api/v1/REST. It takes the same rights,
    changes nothing, and answers with the refusal that the request would get, or 200 with the schema DryRun.
    Operations that are not changes of the cluster's state, and those that wait for gates or other servers,
    refuse it with 400 UNSUPPORTED. With `X-Settings-Seen: INDEX`, the X-Raft-Index of an earlier read, a change
    is refused with 409 SETTINGS_CHANGED if any setting has changed since.
servers:
  - url: /
security:
  - basic: []
tags:
  - {name: Logins, description: "Tokens, sessions, keys and single sign-on"}
  - {name: Users and rights, description: "Users, groups, robots and what they may do"}
  - {name: Identity providers, description: "Directories, issuers and trust rules"}
  - {name: Images, description: "Repositories, tags, images and charts"}
  - {name: Pipelines, description: "Their documents, and changes that wait for approval"}
  - {name: Promotions, description: "Promotions, candidates, checks and holds"}
  - {name: Stages, description: "What a stage holds, now and earlier"}
  - {name: Remotes, description: "Pull-through caches, mirrors and virtual repositories"}
  - {name: Retention, description: "Rules for tags, expiry, restoring and garbage collection"}
  - {name: Storage, description: "Copies, quotas, caches and verification"}
  - {name: Transfers, description: "Backups, imports, exports and their signing keys"}
  - {name: Settings, description: "All settings at once, and read-only mode"}
  - {name: Cluster, description: "Nodes, certificates and drills"}
  - {name: Records, description: "The audit trail, and what is happening"}
  - {name: Service, description: "The web page, health, metrics and this description"}
paths:
  /token:
    get:
      summary: Exchange a login for a registry token
      description: Without a login, the token is for pulling from public repositories
      operationId: getToken
      tags: [Logins]
      x-caisson-right: none
      parameters:
        - {name: scope, in: query, description: "Requested access, such as `repository:a/b:pull,push` or `registry:catalog:*`; may be repeated. Actions that the user may not perform are omitted", schema: {type: string}}
        - {name: offline_token, in: query, description: "`true`: the answer also contains a refresh token", schema: {type: string}}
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
      summary: Get the web page, or the answer of /readyz
      description: >-
        Clients that accept text/html get the page. Others, such as load balancers that check only this path, learn
        whether the node is ready. OPTIONS is answered, too.
      operationId: getRoot
      tags: [Service]
      x-caisson-right: none
      security: []
      responses:
        '200':
          description: The page, or "ready"
          content: {text/html: {schema: {type: string}}, text/plain: {schema: {type: string}}}
        '503': {$ref: '#/components/responses/Text'}
  /healthz:
    get:
      summary: Check that the process is alive
      operationId: getHealth
      tags: [Service]
      x-caisson-right: none
      security: []
      responses:
        '200': {$ref: '#/components/responses/Text'}
  /readyz:
    get:
      summary: Check that this node has a quorum and a working disk, has caught up, and is reached by the others
      operationId: getReadiness
      tags: [Service]
      x-caisson-right: none
      security: []
      parameters:
        - {name: safe, in: query, description: Also wait until it votes and has the content that it missed, schema: {type: boolean}}
      responses:
        '200': {$ref: '#/components/responses/Text'}
        '400': {$ref: '#/components/responses/Text'}
        '503': {$ref: '#/components/responses/Text'}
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
  /.well-known/acme-challenge/{token}:
    get:
      summary: Answer the ACME challenge for the certificate that clients see
      description: See RFC 8555, 8.3. Every node has the same answer.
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
  /metrics:
    get:
      summary: Get this node's metrics in Prometheus text format
      description: Needs a login at nodes with `metrics_login`.
      operationId: getMetrics
      tags: [Service]
      x-caisson-right: none
      security: []
      responses:
        '200': {$ref: '#/components/responses/Text'}
        '401': {$ref: '#/components/responses/Errors'}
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
  /api/v1/cluster:
    get:
      summary: Get the members, their roles and indexes, and whether the cluster can lose a node
      description: Needs a login at nodes with `metrics_login`.
      operationId: getCluster
      tags: [Cluster]
      x-caisson-right: none
      security: []
      responses:
        '200':
          description: The cluster as seen by this node
          content: {application/json: {schema: {$ref: '#/components/schemas/Cluster'}}}
        '401': {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/leader:
    post:
      summary: Transfer leadership to another member
      operationId: transferLeader
      tags: [Cluster]
      x-caisson-right: admin
      requestBody:
        content: {application/json: {schema: {type: object, properties: {member: {type: string}}}}}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/proof:
    get:
      summary: Prove that this node is a member of the cluster that made a key, before the key is sent to it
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
                  cluster: {type: string, description: The cluster's id. Earlier versions do not send it.}
                  cluster_proof: {type: string, description: A second HMAC that also covers the cluster's id}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/ca:
    get:
      summary: List the present CA between nodes, and the former ones that still count
      operationId: listCas
      tags: [Cluster]
      x-caisson-right: admin
      responses:
        '200':
          description: The newest first
          content:
            application/json:
              schema:
                type: object
                required: [authorities]
                properties:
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
                        nodes: {type: array, items: {type: string}, description: Those with a certificate of this CA}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Replace the CA of the certificates that members show each other
      description: >-
        Members get certificates of the new CA by themselves, within seconds. The former CA still counts
        for members that are away.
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
                properties: {ends: {type: string, description: Time at which the new CA ends}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/ca/former:
    delete:
      summary: Stop trusting former CAs
      description: Refused (409) while a member has a certificate of one.
      operationId: forgetFormerCas
      tags: [Cluster]
      x-caisson-right: admin
      parameters:
        - {name: force, in: query, description: 'Also then; that member has to join again', schema: {type: boolean}}
      responses:
        '204': {description: Only the present CA counts}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/cluster/members/{member}:
    delete:
      summary: Remove a member permanently
      description: >-
        Refused (409) if the remaining members would have no quorum, if content would be lost, or if
        another member was removed meanwhile. The answer waits until the other copies of the member's
        content have been read, which can take minutes.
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
      x-caisson-right: admin
      responses:
        '200':
          description: Its settings and state. 404 if the cluster has none
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Bucket'}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create the bucket, or replace its settings
      description: Writes owner.json at a new place. 409 if that names another cluster, 502 if the bucket fails. While there are objects, another place needs `force`, and the bucket must be read-only
      operationId: putBucket
      tags: [Storage]
      x-caisson-right: admin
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
        - {name: force, in: query, description: Also while content needs it, schema: {type: boolean}}
      responses:
        '204': {description: Nothing in the bucket was deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/bucket/test:
    post:
      summary: Have one node try all requests that it will send to the bucket
      operationId: testBucket
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: node, in: query, description: 'A name or an id; default: the node that answers', schema: {type: string}}
      requestBody:
        description: Settings to try in place of those in force, with a part of 5 MiB instead of 64 MiB
        content:
          application/json:
            schema: {$ref: '#/components/schemas/BucketSettings'}
      responses:
        '200':
          description: The result, also of a failed test
          content:
            application/json:
              schema:
                type: object
                required: [node, error, owner, wrote, warnings]
                properties:
                  node: {type: string}
                  error: {type: string, nullable: true}
                  owner: {type: string, enum: [this, other, none, unknown], description: The cluster that owner.json names}
                  wrote: {type: boolean, description: Not if the bucket is read-only or another cluster's}
                  warnings: {type: array, items: {type: string}}
                  unchecked: {type: array, items: {type: string, enum: [versioning, lifecycle, adopted, lists]}, description: What it could not check; a warning says why}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/bucket/verify:
    get:
      summary: Show the leader's newest verify, prune or take-over
      operationId: getBucketRun
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: id, in: query, description: 404 unless it is this run, schema: {type: string}}
      responses:
        '200':
          description: The run so far
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BucketRun'}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Compare the bucket with the catalog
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
                report_only: {type: boolean, description: Record no object as lost or found}
                bucket: {$ref: '#/components/schemas/BucketSettings'}
      responses:
        '202':
          description: It has begun at the leader. 409 while another run is under way
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BucketRun'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/bucket/prune:
    post:
      summary: Verify, and delete unknown objects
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
          description: It has begun at the leader. 409 while another run is under way
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BucketRun'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/bucket/adopt:
    post:
      summary: Link a layer that another registry keeps in the bucket
      description: >-
        Looks for it below adopt_prefix and compares its size, but does not read it. 404 means that it must be pushed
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
        '204': {description: The repository has it}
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
          description: It has begun at the leader. 409 while another run is under way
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
      summary: Get the size, state, holders and users of a blob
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
                    description: Its copy in the bucket; absent if it has none and wants none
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
      description: From the state of this node, so it also works without a quorum.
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
                        tags: {type: array, items: {type: string}}
                        missing: {type: array, items: {type: string}, description: Digests of the content without a copy}
                  receipts:
                    type: array
                    description: The receipts that keep lost scan findings, each with one image that had these findings
                    items:
                      type: object
                      required: [promotion, findings, repository, digest]
                      properties:
                        promotion: {type: string}
                        findings: {type: string, description: The digest of the lost blob}
                        repository: {type: string}
                        digest: {type: string}
                  is_complete: {type: boolean, description: No image or receipt was left out}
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
      summary: List the blobs and manifests that neither a node nor the bucket has
      description: In the order of digests, without the content of caches. A page may be empty before the end.
      operationId: listLostBlobs
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: n, in: query, description: The most items of a page, schema: {type: integer, minimum: 1, maximum: 10000}}
        - {name: last, in: query, description: The member `last` of the previous page, schema: {type: string}}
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
      summary: Accept the loss of scan findings that a receipt keeps
      description: The answer is 409 if the blob is not lost, or if a repository has it
      operationId: forgetLostBlob
      tags: [Storage]
      x-caisson-right: admin
      responses:
        '204': {description: The blob no longer counts as lost}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/lost/search/{node}:
    parameters: [{name: node, in: path, required: true, description: A name or an id, schema: {type: string}}]
    post:
      summary: Make a node look for missing files, for one page of the content
      description: >-
        The node reads no file. It reports missing ones to the cluster in the background, so repeat a page until
        `missing` is 0
      operationId: searchLostFiles
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: last, in: query, description: The member `last` of the previous page, schema: {type: string}}
      responses:
        '200':
          description: The result for this page
          content:
            application/json:
              schema:
                type: object
                required: [missing, last]
                properties:
                  missing: {type: integer, description: Files that the node lacks although the cluster counts on them}
                  last: {type: string, nullable: true, description: Where the next page begins; null at the end}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/blobs/{digest}/repair:
    parameters: [{name: digest, in: path, required: true, schema: {type: string}}]
    post:
      summary: Send the bytes of a blob or manifest that the cluster knows and has lost
      description: >-
        It links nothing and changes no tag, so write rules and quotas do not apply. Content-Length must be the size of
        the content. The answer is 404 for content that the cluster does not know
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
                store: {type: string, enum: [disk, both, bucket], description: 'Where content is kept; answers omit disk'}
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
      x-caisson-right: admin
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
  /api/v1/gc/preview:
    get:
      summary: List the content that a collection would remove now, and its size
      operationId: previewGc
      tags: [Retention]
      x-caisson-right: admin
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
                tag_history: {type: string, description: The same for the history of tags whose images are gone}
                promotions: {type: string, description: The same for ended promotions whose images are gone}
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
      summary: Keep an image, with all its content, while a holder runs it
      operationId: putLease
      tags: [Images]
      x-caisson-right: lease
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
                    Write only if the lease is missing, or less than half of `for` is left. The digest may be that of
                    a config. The answer's `result` is taken, renewed, unchanged, or uncached for a remote's image
                    that is not here
                tag: {type: string, description: 'With sync, in place of digest'}
                preview: {type: boolean, description: 'With sync: give the answer, and change nothing'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: End a lease
      operationId: deleteLease
      tags: [Images]
      x-caisson-right: push
      parameters:
        - {name: repository, in: query, required: true, schema: {type: string}}
        - {name: digest, in: query, required: true, schema: {type: string}}
        - {name: holder, in: query, required: true, schema: {type: string}}
      responses:
        '204': {description: Ended}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/retention:
    get:
      summary: List the retention rules
      operationId: listRetention
      tags: [Retention]
      x-caisson-right: admin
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
      x-caisson-right: admin
      responses:
        '200': {description: The rule, content: {application/json: {schema: {$ref: '#/components/schemas/Retention'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create or replace a retention rule
      operationId: putRetention
      tags: [Retention]
      x-caisson-right: admin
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
      x-caisson-right: admin
      responses:
        '202': {$ref: '#/components/responses/Waiting'}
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/retention-preview:
    get:
      summary: List the tags that retention rules would remove now
      operationId: previewRetention
      tags: [Retention]
      x-caisson-right: admin
      parameters:
        - {name: retention, in: query, schema: {type: string}, description: Only by this rule}
        - {name: without, in: query, schema: {type: string}, description: As if this rule were deleted}
        - {name: n, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 10000}}
        - {name: last, in: query, schema: {type: string}, description: That of the page before}
      responses:
        '200': {description: A page, content: {application/json: {schema: {$ref: '#/components/schemas/RetentionPreview'}}}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: List the tags that retention rules would remove if this rule were put; changes nothing
      operationId: previewRetentionRule
      tags: [Retention]
      x-caisson-right: admin
      parameters:
        - {name: retention, in: query, schema: {type: string}, description: Only by this rule}
        - {name: n, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 10000}}
        - {name: last, in: query, schema: {type: string}, description: That of the page before}
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/RetentionPut'}}}}
      responses:
        '200': {description: A page, content: {application/json: {schema: {$ref: '#/components/schemas/RetentionPreview'}}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/retention-runs:
    get:
      summary: Get the leader's last finished run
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
      summary: Apply the retention rules now, instead of within minutes
      operationId: startRetentionRun
      tags: [Retention]
      x-caisson-right: admin
      responses:
        '202':
          description: The number of the run; it is over once "done" is as high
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
          description: The answer
          content:
            application/json:
              schema:
                type: object
                required: [repository, tag, stays, retention, why, until, ends, waits_until]
                properties:
                  repository: {type: string}
                  tag: {type: string}
                  stays: {type: boolean}
                  retention: {type: string, nullable: true, description: 'The rule that decides about it; null: none'}
                  why: {type: string}
                  until: {type: string, format: date-time, nullable: true, description: 'When the reason ends, if that is known'}
                  ends: {type: string, format: date-time, nullable: true, description: When the tag ends by itself}
                  waits_until:
                    type: string
                    format: date-time
                    nullable: true
                    description: 'The cluster was restored: until then, only runs started by hand remove tags'
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/tag-ends:
    get:
      summary: List tags that expire, the next one first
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
      summary: Let a tag expire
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
        '200': {description: The end, content: {application/json: {schema: {$ref: '#/components/schemas/TagEnd'}}}}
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
        '204': {description: Lifted}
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
          description: Tags, and manifests that had none; without n, at most 10,000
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
                        subject: {type: string, description: The digest that a deleted attachment belongs to}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/undelete:
    post:
      summary: Bring back a tag, or an image with the tags that it had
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
                digest: {type: string, description: 'With a tag: the image that it will name; by default the last one that it named'}
      responses:
        '200':
          description: The restored tags and images
          content:
            application/json:
              schema:
                type: object
                required: [repository, tag, digest]
                properties: {repository: {type: string}, tag: {type: string, nullable: true}, digest: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/undelete/batch:
    post:
      summary: Bring back up to 100 tags or images of a repository, all or none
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
                        until: {type: string, format: date-time, nullable: true, description: 'When it may go, if that is known'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/uploads:
    get:
      summary: List unfinished uploads on all nodes
      description: Users see their own uploads, administrators everybody's.
      operationId: listUploads
      tags: [Images]
      x-caisson-right: login
      responses:
        '200':
          description: Uploads that were begun and neither finished nor canceled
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
                        idle_seconds: {type: integer, nullable: true, description: 'Since the last request; null while one is sending'}
                  missing: {type: array, items: {type: string}, description: Nodes that did not answer}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/uploads/{id}:
    parameters:
      - {name: id, in: path, required: true, schema: {type: string}}
    delete:
      summary: Cancel an unfinished upload and free its space
      description: Users can cancel their own uploads, administrators everybody's.
      operationId: cancelUpload
      tags: [Images]
      x-caisson-right: login
      responses:
        '204': {description: Canceled}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/quotas:
    get:
      summary: List quotas and their usage
      description: Administrators see all, others those that count where they may push
      operationId: getQuotas
      tags: [Storage]
      x-caisson-right: push
      parameters:
        - {name: used, in: query, description: Only quotas of which so many percent are used, schema: {type: integer, maximum: 100}}
      responses:
        '200':
          description: The current quotas
          content:
            application/json:
              schema:
                type: object
                required: [quotas]
                properties: {quotas: {type: array, items: {$ref: '#/components/schemas/Quota'}}}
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
                force: {type: boolean, description: Accept a quota with which every push is refused}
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
      summary: Get all settings of the cluster, to keep them in files
      operationId: getConfig
      tags: [Settings]
      x-caisson-right: admin
      parameters:
        - {name: kind, in: query, schema: {type: string}, description: 'Only this kind, such as remote, with form, documents and yaml. Not pipeline or gc'}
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
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Compare settings with those of the cluster, or make them those of the cluster
      operationId: postConfig
      tags: [Settings]
      x-caisson-right: admin
      parameters:
        - {name: as, in: query, schema: {type: string, enum: [documents]}, description: 'Spell before and after as in files, without defaults'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [settings]
              properties:
                settings: {$ref: '#/components/schemas/Settings'}
                prune: {type: boolean, description: 'Also remove entries that are missing in these lists; without a list, all entries stay'}
                revision: {type: integer, description: 'That of an earlier answer: make the changes, all or none. Without it they are only shown'}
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
                  changes:
                    type: array
                    items:
                      type: object
                      required: [kind, name, action, before, after]
                      properties:
                        kind: {type: string, description: The list}
                        name: {type: string, description: 'Empty: the setting of the cluster'}
                        action: {type: string, enum: [add, change, remove]}
                        before: {type: object, nullable: true, description: The members that differ}
                        after: {type: object, nullable: true}
                  patterns:
                    type: array
                    description: The repository patterns of the changed settings, if they have any
                    items:
                      type: object
                      required: [pattern, matches, warning, message]
                      properties:
                        pattern: {type: string}
                        matches: {type: integer, nullable: true, description: 'The number of repositories; null: not counted'}
                        warning: {type: boolean, description: The pattern is probably a mistake}
                        message: {type: string}
        '202':
          description: As for 200, but some changes only wait for approval; these have "waits", an object as in the response Waiting
          content: {application/json: {schema: {type: object, required: [revision, changes]}}}
        '409': {$ref: '#/components/responses/Errors'}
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
                  read_only:
                    type: array
                    items:
                      type: object
                      required: [repositories, text, since, by]
                      properties: {repositories: {type: string}, text: {type: string}, since: {type: string, format: date-time}, by: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Refuse all changes of repositories; pulls go on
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
                text: {type: string, description: The message to clients that are refused}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Let clients change repositories again
      operationId: deleteReadOnly
      tags: [Settings]
      x-caisson-right: admin
      parameters:
        - {name: repositories, in: query, schema: {type: string}, description: 'Exactly this pattern; default: that of all'}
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
      summary: Get one result and verify its signature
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
      summary: Get a signed list of images that leave the cluster as a file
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
                      tag: {type: string, description: Left out for an image without a tag}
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
      summary: Begin a backup, or extend its time
      description: >-
        Nothing is collected until the time is over, so that everything in the state can be read. Repeat it before then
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
        '204': {description: It goes on}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: End a backup
      operationId: endBackup
      tags: [Transfers]
      x-caisson-right: admin
      parameters:
        - name: complete
          in: query
          description: It has all that the cluster has, so metrics show it as the latest backup
          schema: {type: boolean}
        - name: partial
          in: query
          description: It has all except what is in the bucket, so metrics show it as the latest partial backup
          schema: {type: boolean}
      responses:
        '204': {description: Content may be collected again}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/backups/{backup}/state:
    parameters: [{name: backup, in: path, required: true, schema: {type: string}}]
    get:
      summary: Get the current state of the cluster, without the content
      description: For `caisson backup restore`. It contains the hashes of passwords and the cluster's keys
      operationId: getBackupState
      tags: [Transfers]
      x-caisson-right: admin
      responses:
        '200':
          description: The catalog
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/backups/{backup}/blobs/{digest}:
    parameters:
      - {name: backup, in: path, required: true, schema: {type: string}}
      - {name: digest, in: path, required: true, schema: {type: string}}
    get:
      summary: Get content by its digest, whichever repository has it
      operationId: getBackupBlob
      tags: [Transfers]
      x-caisson-right: admin
      responses:
        '200':
          description: A blob or a manifest
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '206':
          description: A part of it
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/signing-key:
    get:
      summary: Get the public key of everything that the cluster signs
      operationId: getSigningKey
      tags: [Transfers]
      x-caisson-right: login
      responses:
        '200':
          description: The Ed25519 key of receipts, proofs, drills and exports
          content:
            application/json:
              schema:
                type: object
                required: [key, pem, cluster]
                properties:
                  key: {type: string, description: In hex}
                  pem: {type: string}
                  cluster: {type: string}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scanners:
    get:
      summary: List the scanners
      operationId: getScanners
      tags: [Retention]
      x-caisson-right: admin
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
      summary: Show a scanner, to administrators and to its own account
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
      description: Its pulls do not count as use, for retention rules and evictions. Its results go if the tool changes.
      operationId: putScanner
      tags: [Retention]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Scanner'}
      responses:
        '202': {$ref: '#/components/responses/Waiting'}
        '204': {description: It is a scanner}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete a scanner and its results; the account's pulls count again
      operationId: deleteScanner
      tags: [Retention]
      x-caisson-right: admin
      responses:
        '202': {$ref: '#/components/responses/Waiting'}
        '204': {description: It is no scanner any more}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/statistics:
    get:
      summary: Show figures of the cluster, a remote or a pipeline over time
      description: >-
        Those of remotes are for administrators. Nodes report their counts once a minute, and the node that is asked
        within a second; what a node has not reported when it stops is lost.
      operationId: getStatistics
      tags: [Records]
      x-caisson-right: login
      parameters:
        - {name: of, in: query, description: Whose figures, schema: {type: string, enum: [cluster, remote, pipeline], default: cluster}}
        - {name: name, in: query, description: Of the remote or the pipeline, schema: {type: string}}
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
        The leader answers. Images are listed if the caller may pull them; workers, to their scanner's account and with
        the right audit.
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
                        Totals. workers have a database and have asked within 10 minutes. counting means that the totals
                        are not final; more, that the lists are cut. If all present workers are of an earlier version, those
                        who may audit also get blocked_by_old_workers, the names of the pipelines that refuse their results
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
      summary: Ask for the next jobs of a scan worker
      description: >-
        For a scanner's own account. The jobs are that worker's for 10 minutes, or until it asks again. A worker without
        a database gets none. With {"worker", "leaving": true} it only gives up its jobs.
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
        '204': {description: Nothing waits for this worker}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/scans/request:
    post:
      summary: Have an image scanned before all others but those of promotions
      description: >-
        Needs the right to pull it. To wait for the end, repeat the request with the since of its first answer; a new
        leader only knows of requests that are repeated.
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
                since: {type: string, description: Scans after this time count}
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
      summary: Report that a newer database changes nothing for these images
      description: >-
        For a scanner's own account. The statement has the type urn:caisson:scan:same:v1 and up to 1,000 subjects, each
        with the fingerprint from its job in annotations.findings. Its predicate has scanner.version and
        scanner.db.lastUpdate. Images with another fingerprint are left out.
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
      summary: Hand in the result of a scan
      description: >-
        The statement is about the image, and has the type https://cosign.sigstore.dev/attestation/vuln/v1. Its predicate
        has scanner (uri, version, db.lastUpdate, and the tool's JSON as result) and metadata (scanFinishedOn, system,
        the number of packages, the digest of the packageList, and as nothing a reason why the result proves nothing).
        metadata.installed has a line of name, tab and version for each package, in at most 128 KiB; a last line with
        only a tab says that it was cut.
        403 for another key, image or tool; 409 if there is a result from a newer database.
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
      summary: Get the package list that an image's result names
      description: As it was handed in.
      operationId: getScanPackages
      tags: [Images]
      x-caisson-right: login
      responses:
        '200':
          description: The list
          content: {application/gzip: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Hand in a package list, before the result that names it
      description: At most 4 MiB. 409 unless a worker has a job for the image.
      operationId: putScanPackages
      tags: [Images]
      x-caisson-right: login
      requestBody:
        required: true
        content:
          application/gzip: {schema: {type: string, format: binary}}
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
      summary: Give up a job
      description: The image waits again. The third failure in a row is recorded, beside an older result.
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
          description: The tries that have failed in a row; 0 if no worker had the job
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
      summary: Make the key of another cluster known
      operationId: putSigningKey
      tags: [Transfers]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [key]
              properties:
                name: {type: string, description: That of the address}
                key: {type: string, description: 'An Ed25519 public key, in hex'}
      responses:
        '204': {description: Known}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Forget the key of another cluster
      operationId: deleteSigningKey
      tags: [Transfers]
      x-caisson-right: admin
      responses:
        '204': {description: Forgotten}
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
      summary: List users and their rights
      operationId: listUsers
      tags: [Users and rights]
      x-caisson-right: admin
      parameters:
        - {name: n, in: query, description: At most so many; all without it, schema: {type: integer, minimum: 1, maximum: 1000}}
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
      operationId: getUser
      tags: [Users and rights]
      x-caisson-right: admin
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
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/users/{user}/password:
    parameters: [{$ref: '#/components/parameters/user'}]
    put:
      summary: Change your own password, or as an administrator that of any user
      operationId: putPassword
      tags: [Users and rights]
      x-caisson-right: login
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
      operationId: listGroups
      tags: [Users and rights]
      x-caisson-right: admin
      parameters:
        - {name: n, in: query, description: At most so many; all without it, schema: {type: integer, minimum: 1, maximum: 1000}}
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
      operationId: getGroup
      tags: [Users and rights]
      x-caisson-right: admin
      responses:
        '200': {description: The group, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create a group, or change the given fields
      operationId: putGroup
      tags: [Users and rights]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                members: {type: array, items: {type: string}, description: 'Users, robots, and group:NAME for the members of another group'}
                add_members: {type: array, items: {type: string}, description: 'Instead of members: add these to the members of that moment'}
                remove_members: {type: array, items: {type: string}, description: 'Likewise: remove these; 404 if one is no member'}
                bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
                deny: {type: array, items: {$ref: '#/components/schemas/Binding'}}
                outside: {type: array, items: {type: string}, description: 'Groups of directories and issuers whose people are members, such as corp:CN=Web,OU=Groups,DC=example,DC=com'}
      responses:
        '200': {description: The group, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a group; its members stay
      operationId: deleteGroup
      tags: [Users and rights]
      x-caisson-right: admin
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/directories:
    get:
      summary: List the company's directories
      operationId: listDirectories
      tags: [Identity providers]
      x-caisson-right: admin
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
      x-caisson-right: admin
      responses:
        '200': {description: The directory, content: {application/json: {schema: {$ref: '#/components/schemas/Directory'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Let the people of a directory log in
      operationId: putDirectory
      tags: [Identity providers]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [url]
              properties:
                url: {type: string, description: 'Servers, apart by commas: ldaps://dc1.example.com; ldap:// stands for StartTLS'}
                user: {type: string, description: The account that searches; absent for anonymous searches}
                password: {type: string, description: 'Theirs; may be left out while url, user, ca and tls stay as they are'}
                ca: {type: string, description: 'PEM; the CAs of the system if absent'}
                base: {type: string, description: Below it are people and groups; the server's own if absent}
                group_base: {type: string, description: Below it are the groups; base if absent}
                login_attribute: {type: string, description: 'People log in with its value; uid or sAMAccountName if absent'}
                user_filter: {type: string, description: An LDAP filter; only people who match it have access}
                recheck: {type: string, description: 'How often people are looked up again; 15m if absent'}
                offline: {type: string, description: 'How long right passwords count while the directory is silent; 4h if absent'}
                tls: {type: boolean, description: 'false: without TLS, only to a server on the same machine'}
      responses:
        '200': {description: The directory, content: {application/json: {schema: {$ref: '#/components/schemas/Directory'}}}}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Forget a directory; its people cannot log in any more
      operationId: deleteDirectory
      tags: [Identity providers]
      x-caisson-right: admin
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/directories/{directory}/test:
    parameters: [{name: directory, in: path, required: true, schema: {type: string}}]
    post:
      summary: Look up a person, and report each step with its time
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
              properties: {user: {type: string, description: As they log in}}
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
                  user: {type: string, description: The name of the account here}
                  account: {type: string, description: Its state there}
                  groups:
                    type: array
                    items:
                      type: object
                      required: [group, through]
                      properties: {group: {type: string}, through: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/users/{user}/sources/{source}:
    parameters:
      - {name: user, in: path, required: true, schema: {type: string}}
      - {name: source, in: path, required: true, schema: {type: string}, description: A directory or an issuer}
    put:
      summary: Link a user to a person of a directory or an issuer
      operationId: linkUser
      tags: [Users and rights]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties: {id: {type: string, description: 'Theirs there; if absent, they are found by name at the next login'}}
      responses:
        '204': {description: Linked}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: End such a link
      operationId: unlinkUser
      tags: [Users and rights]
      x-caisson-right: admin
      responses:
        '204': {description: Ended}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/explain:
    get:
      summary: Explain why an action is allowed or refused
      description: Everybody may ask about themselves, administrators about all
      operationId: explainAccess
      tags: [Users and rights]
      x-caisson-right: login
      parameters:
        - {name: user, in: query, schema: {type: string}, description: Your own name if absent}
        - {name: action, in: query, schema: {type: string}}
        - {name: repository, in: query, schema: {type: string}, description: 'Also with :TAG, for promote, or @DIGEST, for delete'}
        - {name: request, in: query, schema: {type: string}, description: 'Instead of the others: the X-Request-Id of an answer'}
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
                  way_out: {description: 'A way forward, as text; null if there is nothing to do'}
                  repository: {type: string, description: 'What the name stands for, if you may pull that or administer; otherwise the name itself. Absent for a request'}
                  request: {type: string, description: 'This and the following only if you ask for a request'}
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
                        status: {type: integer, description: '499: the client left before there was an answer'}
                        ms: {type: integer}
                        received: {type: integer, description: Bytes of the request's body}
                        sent: {type: integer, description: Bytes of the answer's body}
                        because: {type: string, description: The error message to the client}
                        cut: {type: boolean, description: The answer did not come to its end}
                        peer: {type: string, description: The member that sent the request for the client; absent if the client did}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/own:
    get:
      summary: List your own rights, including those of your groups
      operationId: getOwnRights
      tags: [Users and rights]
      x-caisson-right: login
      responses:
        '200': {description: The grants that count, content: {application/json: {schema: {$ref: '#/components/schemas/Subject'}}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/shortfalls:
    get:
      summary: List the gates and votes that cannot pass, for lack of accounts or of their right to approve
      operationId: listShortfalls
      tags: [Users and rights]
      x-caisson-right: admin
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
                      The gates whose settings rely on something that passes only below feature level 8, or deny what can never match,
                      and those at which one of the 200 newest open promotions fails with SCAN_INCOMPLETE
                    type: array
                    items:
                      type: object
                      required: [pipeline, what, because, remedy]
                      properties:
                        pipeline: {type: string}
                        what: {type: string}
                        because: {type: string}
                        remedy: {type: string}
                        effect: {type: string, description: 'What the gate does wrongly, if the setting works at no level'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/subjects/{subject}:
    parameters: [{name: subject, in: path, required: true, schema: {type: string}, description: 'A user or robot, group:NAME or anonymous'}]
    get:
      summary: List the rights of a subject, including those of its groups
      operationId: getSubject
      tags: [Users and rights]
      x-caisson-right: admin
      parameters:
        - {name: account, in: query, schema: {type: string}, description: 'With any value, the answer about a user or robot has account'}
      responses:
        '200': {description: The grants that count, content: {application/json: {schema: {$ref: '#/components/schemas/Subject'}}}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Add grants, take them back, or refuse actions
      operationId: changeSubject
      tags: [Users and rights]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                grant: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: Also ends refusals of the same actions and pattern}
                revoke: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: 'Grants, or else refusals, of exactly these patterns'}
                deny: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: Refused even if another grant allows it}
      responses:
        '200': {description: The grants that count, content: {application/json: {schema: {$ref: '#/components/schemas/Subject'}}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/keys:
    get:
      summary: List your keys; for administrators, those of all users
      operationId: listKeys
      tags: [Logins]
      x-caisson-right: login
      parameters:
        - {name: user, in: query, schema: {type: string}, description: Only this user's}
      responses:
        '200':
          description: The keys, including those that ended recently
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
                        limits: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Create a key for your programs; it expires
      description: It replaces the key of the same name. A key cannot make another one
      operationId: createKey
      tags: [Logins]
      x-caisson-right: login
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
                limits: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: The part of its owner's rights that it has; such a key is for /v2/ and /helm/ only}
      responses:
        '201': {$ref: '#/components/responses/PersonKey'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/keys/{key}:
    parameters: [{name: key, in: path, required: true, schema: {type: string}, description: 'Its whole name, "alice@laptop"; or "this", the one that the request logs in with'}]
    delete:
      summary: End a key
      operationId: deleteKey
      tags: [Logins]
      x-caisson-right: login
      responses:
        '204': {description: No node takes it any more}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/failures:
    get:
      summary: List the last failure of each kind at each directory and issuer
      description: From the memory of all nodes that answer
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
  /api/v1/access/sources:
    get:
      summary: List the providers of single sign-on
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
                  refused: {type: string, nullable: true, description: 'Why the last single sign-on of this browser failed, told once'}
                  can_log_in: {type: boolean, description: 'False over plain HTTP to another machine, where a page gets no session'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/start:
    get:
      summary: Send a browser to a provider of single sign-on
      operationId: startSignOn
      tags: [Logins]
      x-caisson-right: none
      parameters:
        - {name: source, in: query, required: true, schema: {type: string}}
        - {name: port, in: query, schema: {type: integer}, description: "Of a program on the person's machine that waits for a code"}
        - {name: challenge, in: query, schema: {type: string}, description: SHA-256 of its verifier (RFC 7636)}
        - {name: state, in: query, schema: {type: string}, description: Comes back to the program}
        - {name: errors, in: query, schema: {type: string}, description: 'With any value: the program also takes error=, the reason of a failure'}
      responses:
        '302': {description: "The provider's page; for a browser that cannot log in, the web page with the reason"}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/callback:
    get:
      summary: Finish a login when the provider sends the browser back
      operationId: finishSignOn
      tags: [Logins]
      x-caisson-right: none
      parameters:
        - {name: state, in: query, schema: {type: string}}
        - {name: code, in: query, schema: {type: string}}
        - {name: iss, in: query, schema: {type: string}}
        - {name: error, in: query, schema: {type: string}}
      responses:
        '302': {description: 'The person is logged in, or for a browser, the web page says why not'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/access/code:
    post:
      summary: Get a key for the code that a program received
      operationId: redeemSignOnCode
      tags: [Logins]
      x-caisson-right: none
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
      description: First with source, then again and again with device and name, until there is a key
      operationId: signOnDevice
      tags: [Logins]
      x-caisson-right: none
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
                  interval: {type: integer, description: Seconds between two questions}
        '201': {$ref: '#/components/responses/PersonKey'}
        '202':
          description: Nobody has entered the code yet
          content: {application/json: {schema: {type: object, required: [slower], properties: {slower: {type: integer, description: Seconds to add to the interval}}}}}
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
      summary: Log a page in
      description: Sets a cookie that every node takes, for 12 hours after its last use and at most a week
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
      summary: Log the page out, at all nodes
      operationId: endSession
      tags: [Logins]
      x-caisson-right: none
      responses:
        '204': {description: The cookie is worth nothing any more}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/users/{user}/password-hash:
    parameters: [{$ref: '#/components/parameters/user'}]
    put:
      summary: Create a user with a password of another registry
      description: The first login replaces the hash by one of Caisson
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
      x-caisson-right: admin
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
      description: The answer comes when its keys were fetched, or says why they were not. An issuer of certificates has a certificate_ca and nothing else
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
                url: {type: string, description: 'As its tokens name it (iss), to the last slash'}
                preset: {type: string, description: 'github, gitlab, kubernetes, buildkite, circleci, google, entra, okta or keycloak; by default the one that the issuer has the name or the url of'}
                client_id: {type: string, description: The name of this registry there}
                client_secret: {type: string, description: 'For logins of people; if left out, the one so far, unless the url changes'}
                client_auth: {type: string, description: 'How secrets are sent: basic, post, or auto (the default), which finds out'}
                device_client_id: {type: string, description: 'The client for logins on another device, if not the client_id'}
                device_client_secret: {type: string, description: 'Its secret; if left out, the one so far, unless the url or that id changes'}
                name_claim: {type: string, description: "The claim with a person's name; dots lead into objects"}
                groups_claim: {type: string, description: The claim with their groups}
                recheck: {type: string, description: 'Ask for refresh tokens, and use them this often; if left out, only those that come unasked, every "15m"'}
                lapse: {type: string, description: 'How long access lasts without a confirmation: "30d" by default'}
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
      summary: Take the steps of a login at an issuer that need no person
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
                callback: {type: string, description: "This registry's redirect URI; without it, the page for logins is not tried"}
                id_token: {type: string, description: Of a person; no account is made}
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
      summary: List the virtual repositories, each one name for several members
      operationId: listVirtuals
      tags: [Remotes]
      x-caisson-right: admin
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
      x-caisson-right: admin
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
                members: {type: array, items: {type: string}, description: 'Remotes, and first parts of repository names, in their order'}
                claims: {type: object, description: 'For members, lists of patterns of names that are always theirs, without the member''s own name'}
                push: {type: string, description: 'The member that receives pushes; without one, pushes are refused'}
      responses:
        '200': {description: The virtual repository, content: {application/json: {schema: {$ref: '#/components/schemas/Virtual'}}}}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a virtual repository; its members stay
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
      summary: Say which member answers for a name, and why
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
                  member: {type: string, nullable: true, description: 'null: no member answers'}
                  repository: {type: string, nullable: true, description: The name there}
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
      summary: List the remotes, other registries that are cached here
      operationId: listRemotes
      tags: [Remotes]
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/nodes'}]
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
      x-caisson-right: admin
      parameters: [{$ref: '#/components/parameters/nodes'}]
      responses:
        '200': {description: The remote, content: {application/json: {schema: {$ref: '#/components/schemas/Remote'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create a remote, or replace its settings
      operationId: putRemote
      tags: [Remotes]
      x-caisson-right: admin
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RemoteSettings'}}}
      responses:
        '200': {description: The remote, content: {application/json: {schema: {$ref: '#/components/schemas/Remote'}}}}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a remote with all that it has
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
      summary: Let the tags of a remote follow their registry again
      operationId: thawRemote
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '204': {description: Lifted}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}/gone:
    parameters: [{$ref: '#/components/parameters/remote'}]
    get:
      summary: List cached tags that their registry no longer has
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
      summary: List the digests that a remote must not have
      operationId: listDrops
      tags: [Remotes]
      x-caisson-right: admin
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
      summary: Remove a digest from a remote, and keep it out
      operationId: dropDigest
      tags: [Remotes]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [digest], properties: {digest: {type: string}, reason: {type: string, maxLength: 400}}}
      responses:
        '204': {description: Gone from all repositories of the remote}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}/drops/{digest}:
    parameters:
    - {$ref: '#/components/parameters/remote'}
    - {name: digest, in: path, required: true, schema: {type: string}}
    delete:
      summary: Let a digest into a remote again
      operationId: allowDigest
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '204': {description: It may come in}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/remotes/{remote}/wanted:
    parameters: [{$ref: '#/components/parameters/remote'}]
    get:
      summary: List attempts to pull from a remote that is not for direct use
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
      summary: Ask the registry now for the image of a tag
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
      summary: Test each step of a pull from the registry, and keep nothing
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
                  ok: {type: boolean, description: Whether all steps worked}
                  steps:
                    type: array
                    items: {type: object, required: [step, ok, text], properties: {step: {type: string}, ok: {type: boolean}, text: {type: string}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/webhooks/{webhook}/test:
    parameters: [{name: webhook, in: path, required: true, schema: {type: string}, description: The webhook's name}]
    post:
      summary: Send one event of the type webhook.test from this node, and keep nothing
      operationId: testWebhook
      tags: [Records]
      x-caisson-right: admin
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
      summary: List the mirrors, which fetch images of remotes by schedule
      operationId: listMirrors
      tags: [Remotes]
      x-caisson-right: admin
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
      x-caisson-right: admin
      responses:
        '200': {description: The mirror, content: {application/json: {schema: {$ref: '#/components/schemas/Mirror'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create a mirror, or replace its settings
      operationId: putMirror
      tags: [Remotes]
      x-caisson-right: admin
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/MirrorSettings'}}}
      responses:
        '200': {description: The mirror, content: {application/json: {schema: {$ref: '#/components/schemas/Mirror'}}}}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a mirror; its images stay
      operationId: deleteMirror
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/mirrors/{mirror}/run:
    parameters: [{$ref: '#/components/parameters/mirror'}]
    post:
      summary: Let a mirror look for new images now
      operationId: runMirror
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '204': {description: It begins within seconds}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/mirrors/{mirror}/status:
    parameters: [{$ref: '#/components/parameters/mirror'}]
    get:
      summary: Get the results of a mirror's last look at each repository
      operationId: getMirrorStatus
      tags: [Remotes]
      x-caisson-right: admin
      responses:
        '200':
          description: The last look at each repository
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
                        repository: {type: string, nullable: true, description: 'null: the registry''s list of repositories'}
                        tags: {type: integer}
                        images: {type: integer, description: New ones}
                        time: {type: string, format: date-time, nullable: true, description: 'null: it is next'}
                        complete: {type: string, format: date-time, nullable: true}
                        trouble: {type: string, nullable: true, description: Why it failed}
                  quarantines: {type: array, items: {$ref: '#/components/schemas/Hold'}, description: Taken over from the followed site}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/trust:
    get:
      summary: List the rules by which jobs log in
      operationId: listTrust
      tags: [Identity providers]
      x-caisson-right: admin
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
      summary: Find the rule that a token or a certificate matches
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
                certificate: {type: string, description: 'Instead of a token: a client''s certificate, PEM, with those between it and its CA'}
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
                  rule: {type: string, description: The one that counts}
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
      summary: Create or replace a rule by which jobs log in
      operationId: putTrust
      tags: [Identity providers]
      x-caisson-right: admin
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
      summary: Remove a rule; the keys of its jobs end at once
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
      x-caisson-right: admin
      parameters:
        - {name: n, in: query, description: At most so many; all without it, schema: {type: integer, minimum: 1, maximum: 1000}}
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
      operationId: getRobot
      tags: [Users and rights]
      x-caisson-right: admin
      responses:
        '200':
          description: The robot
          content: {application/json: {schema: {$ref: '#/components/schemas/Robot'}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create a robot with its first key
      description: Its grants change as those of a user
      operationId: putRobot
      tags: [Users and rights]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [person]
              properties:
                person: {type: string, description: The user who is responsible for it}
                bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
                expires: {type: string, description: 'How long the key is valid: "90d" by default'}
      responses:
        '201': {$ref: '#/components/responses/RobotKey'}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Remove a robot and its keys
      operationId: deleteRobot
      tags: [Users and rights]
      x-caisson-right: admin
      responses:
        '204': {description: Removed}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/robots/{robot}/keys:
    parameters: [{$ref: '#/components/parameters/robot'}]
    post:
      summary: Create a new key; the old ones work for a while
      operationId: rotateRobotKey
      tags: [Users and rights]
      x-caisson-right: admin
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                overlap: {type: string, description: 'How long the old keys still work: "24h" by default, "0" ends them now'}
                expires: {type: string, description: How long the new key is valid; by default as long as the one before}
      responses:
        '201': {$ref: '#/components/responses/RobotKey'}
        '409': {$ref: '#/components/responses/Errors'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/join-tokens/{token}:
    parameters:
      - {name: token, in: path, required: true, schema: {type: string}, description: "The token's id, or a start that only one id has"}
    delete:
      summary: Delete a join token, so that no further node joins with it
      operationId: deleteJoinToken
      tags: [Cluster]
      x-caisson-right: admin
      responses:
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/join-tokens:
    get:
      summary: List the join tokens that still work, without their secrets
      operationId: listJoinTokens
      tags: [Cluster]
      x-caisson-right: admin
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
              properties: {ttl_ms: {oneOf: [{type: integer}, {type: string}], description: 'Milliseconds, or a duration such as 24h'}, uses: {type: integer}}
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
      operationId: listPipelines
      tags: [Pipelines]
      x-caisson-right: login
      parameters:
        - {name: yaml, in: query, schema: {type: string}, description: The name of a pipeline whose entry should include yaml}
      responses:
        '200':
          description: Documents with their revisions
          content:
            application/json:
              schema:
                type: object
                required: [pipelines]
                properties: {pipelines: {type: array, items: {$ref: '#/components/schemas/Pipeline'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/pipelines/{pipeline}:
    parameters: [{$ref: '#/components/parameters/pipeline'}]
    get:
      summary: Get a pipeline document; its revision is the ETag
      description: Only administrators see more than the host of a webhook's url; the ETag is the same for everybody
      operationId: getPipeline
      tags: [Pipelines]
      x-caisson-right: login
      parameters:
        - {name: number, in: query, schema: {type: integer}, description: Number of an earlier version}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Set a pipeline
      operationId: putPipeline
      tags: [Pipelines]
      x-caisson-right: admin
      parameters:
        - {name: If-Match, in: header, schema: {type: string}, description: The revision to replace}
        - {name: dry_run, in: query, schema: {type: string}, description: "Only check the document, and return its effect on open promotions"}
      requestBody:
        required: true
        content: {application/json: {schema: {type: object}}}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete a pipeline; its repositories keep their images, and take pushes like any other
      description: Open promotions are cancelled. It is refused while a hold names the pipeline
      operationId: deletePipeline
      tags: [Pipelines]
      x-caisson-right: admin
      responses:
        '202': {$ref: '#/components/responses/Object'}
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/pipelines/{pipeline}/revisions:
    parameters: [{$ref: '#/components/parameters/pipeline'}]
    get:
      summary: List all versions of a pipeline document, newest first; get one with ?number= of the pipeline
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
      summary: Get a change of the pipeline that waits for approval
      description: >-
        A new document, or else an import, a retention setting or a change of a scanner. These are shown only
        to administrators and to the people in "changes".
      operationId: getPipelineChange
      tags: [Pipelines]
      x-caisson-right: login
      parameters:
        - {name: revision, in: query, schema: {type: string}, description: Of one of the changes in waiting}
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
                  may: {type: array, items: {type: string, enum: [approve, reject]}, description: The decisions that the caller can make}
                  waiting: {type: array, items: {type: string}, description: 'The revisions of all changes that wait, unless one was asked for'}
                  document: {type: object, description: The pipeline's document after the change}
                  yaml: {type: string, description: The new document as caisson pipeline show prints it. Missing if there is a subject}
                  subject: {type: string, description: 'import REPOSITORY, retention RULE, untagged PATTERN or scanner NAME; missing for a new document'}
                  warnings: {type: array, items: {type: string}, description: 'How many images would lose their receipts; missing if none would'}
                  before: {type: object, description: 'With subject: the setting now; empty if there is none'}
                  after: {type: object, description: 'With subject: the new setting, empty for a deletion; or from and tags of an import, with tags null if they or their attachments have changed since'}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Approve or reject a waiting change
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
  /api/v1/imports:
    post:
      summary: Fill a repository of a promotion-only stage with its images from another registry
      description: >-
        Gives the repository all tags of another one of the cluster, as one revision of the stage. Only
        for a repository that never had a tag. Freezes, quarantines (both 412) and the stage's rules for tags apply.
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
      responses:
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
        - {name: waits_for, in: query, description: 'me: open ones that the caller may approve and has not yet decided', schema: {type: string, enum: [me]}}
        - {name: repository, in: query, description: One from which or to which an image goes, schema: {type: string}}
        - {name: requester, in: query, schema: {type: string}}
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
          description: Committed
          content: {application/json: {schema: {$ref: '#/components/schemas/Promotion'}}}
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
      responses:
        '200': {$ref: '#/components/responses/Object'}
        '202': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/promotions/{id}/overrides:
    parameters: [{$ref: '#/components/parameters/id'}]
    post:
      summary: Bypass gates, together with other people named in the stage's override (break-glass)
      operationId: overridePromotion
      tags: [Promotions]
      x-caisson-right: approve
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [gates, reason]
              properties:
                gates: {type: array, minItems: 1, items: {type: string}, description: Ids of the gates}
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
        content: {application/json: {schema: {type: object, properties: {reason: {type: string}}}}}
      responses:
        '200': {$ref: '#/components/responses/Object'}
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
        Only images that the caller may see count. The first answer also has the images that an open promotion is
        about, whatever their names.
      operationId: getBoard
      tags: [Promotions]
      x-caisson-right: pull
      parameters:
        - {name: pipeline, in: query, required: true, schema: {type: string}}
        - {name: q, in: query, description: Only images with this text in the name of a repository, schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 500}}
        - {name: last, in: query, description: The last of the answer before, schema: {type: string}}
      responses:
        '200':
          description: Images down, stages across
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
                    items:
                      type: object
                      required: [name, from, freezes]
                      properties:
                        name: {type: string}
                        from: {type: string, nullable: true, description: The stage before}
                        freezes: {type: array, items: {$ref: '#/components/schemas/Hold'}}
                  moving:
                    type: array
                    description: Images with an open promotion, the latest request first, at most n; only without last. They are in images, too, where their turn comes
                    items: {$ref: '#/components/schemas/BoardImage'}
                  images:
                    type: array
                    description: All images; first those of the first stage by name, then those that only later stages have
                    items: {$ref: '#/components/schemas/BoardImage'}
                  last: {type: string, nullable: true, description: Ask with it for the next images; null at the end}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/event-log:
    get:
      summary: List or follow the events that the caller may see, oldest first
      description: >-
        A request examines a bounded part of the log, so a page may be empty while more is true. A cursor of another
        cluster, or from before a restore or a recovery, is answered with 410.
      operationId: listEvents
      tags: [Records]
      x-caisson-right: login
      parameters:
        - {name: after, in: query, description: 'The id of an event, the last of the answer before, or now; without it, from the oldest event that is kept', schema: {type: string}}
        - {name: events, in: query, description: 'Patterns of types, joined by commas: image.tagged,promotion.*', schema: {type: string}}
        - {name: repositories, in: query, description: 'Patterns of repositories, joined by commas', schema: {type: string}}
        - {name: limit, in: query, description: Of a page, schema: {type: integer, default: 100, minimum: 1, maximum: 1000}}
        - {name: n, in: query, description: The same as limit, schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: watch, in: query, description: '1: server-sent events, each with its cursor as id and the CloudEvent as data', schema: {type: string}}
        - {name: Last-Event-ID, in: header, description: In place of after, schema: {type: string}}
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
                  more: {type: boolean, description: The log goes on after last}
            text/event-stream: {schema: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/webhooks:
    get:
      summary: List the webhooks, with how far each is behind
      operationId: listWebhooks
      tags: [Records]
      x-caisson-right: admin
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
      x-caisson-right: admin
      responses:
        '200': {description: The webhook, content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Create or replace a webhook
      operationId: putWebhook
      tags: [Records]
      x-caisson-right: admin
      description: A new webhook begins at the end of the event log; a replaced one keeps its place
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                url: {type: string, description: 'The receiver. As GET shows it, ending with "/ (hidden)", it stands for the stored URL'}
                url_secret: {type: string, description: 'In place of url: a file with it in the nodes'' webhook_secrets'}
                format: {type: string, enum: [cloudevents, docker-registry, slack, teams], default: cloudevents}
                events: {type: array, items: {type: string}, description: 'Patterns of types; none: all'}
                repositories: {type: array, items: {type: string}, description: 'Patterns of repositories; none: all'}
                min_severity: {type: string, enum: [critical, high, medium, low, unknown], description: No events about less severe vulnerabilities}
                registry: {type: string, description: The name that clients pull from}
                secret: {type: string, description: A file in webhook_secrets that signs the requests}
                secret_header: {type: string, description: A header in which that secret is also sent}
                paused: {type: boolean, default: false}
      responses:
        '200': {description: The webhook, content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete a webhook; what waits is not sent
      operationId: deleteWebhook
      tags: [Records]
      x-caisson-right: admin
      responses:
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/webhooks/{webhook}/resend:
    parameters: [{name: webhook, in: path, required: true, schema: {type: string}}]
    post:
      summary: Let a webhook go on after an earlier or a later event
      operationId: resendWebhook
      tags: [Records]
      x-caisson-right: admin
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
        An event "changed" names the kinds of objects that changed, not their content: request them again. The first
        one comes at once, with an empty list. At most one comes in a second. An event "end" is the last one.
      operationId: followChanges
      tags: [Records]
      x-caisson-right: login
      parameters:
        - {name: repository, in: query, description: Of the tags only those of this repository count, schema: {type: string}}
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
        - {name: q, in: query, description: Only those with this text in their name, schema: {type: string}}
        - {name: repositories, in: query, description: 'Only those that match this pattern, or the one with this name', schema: {type: string}}
        - {name: stage, in: query, description: Only those of this stage; takes pipeline, schema: {type: string}}
        - {name: pipeline, in: query, description: 'That of the stage', schema: {type: string}}
        - {name: folder, in: query, description: 'Only those directly in this folder, such as dev/shop, or / for the top. Deeper ones are summed up in folders, which come first and count for n', schema: {type: string}}
        - {name: kind, in: query, description: Only those whose newest tag is of this kind, schema: {type: string, enum: [image, chart, artifact]}}
        - {name: order, in: query, description: 'newest: by the time of the newest tag; pulled: of the last pull. All but name begin with the largest or latest', schema: {type: string, enum: [name, newest, size, tags, pulls, pulled], default: name}}
        - {name: reverse, in: query, description: Turn the order round, schema: {type: boolean}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, description: The last of the answer before, schema: {type: string}}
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
                        tags: {type: integer, description: With those of attachments}
                        bytes: {type: integer, description: 'Of its content, also where other repositories have it, too'}
                        newest: {allOf: [{$ref: '#/components/schemas/NewestTag'}], nullable: true}
                        pipeline: {type: string, nullable: true}
                        stage: {type: string, nullable: true}
                        may_promote: {type: boolean, description: May the caller ask for promotions of its images}
                        kind: {type: string, nullable: true, description: 'Of the newest tag: image, chart or artifact'}
                        description: {type: string, nullable: true, description: 'The annotation org.opencontainers.image.description of the newest tag, cut after 200 bytes'}
                        pulls: {type: integer}
                        pulled: {type: string, format: date-time, nullable: true, description: The last pull}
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
                        may_push: {type: boolean, description: 'May the caller push, restore and set expiries here, now'}
                        may_delete: {type: boolean, description: 'May the caller delete here, now'}
                  pattern: {type: string, description: 'The parameter repositories, if it was given'}
                  last: {type: string, nullable: true, description: Ask with it for the next ones; null at the end}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/repositories/{name}/tags:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}}
    get:
      summary: List the tags of a repository with their images
      description: Tags that name signatures and other attachments are left out
      operationId: listTags
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: tag, in: query, description: 'Only this tag, even that of an attachment', schema: {type: string}}
        - {name: history, in: query, description: 'With tag, also a deleted one: add its history, to which n and last then apply', schema: {type: boolean}}
        - {name: q, in: query, description: Only tags with this text, schema: {type: string}}
        - {name: type, in: query, description: 'Only image, or a part of an artifact''s type, such as helm. There may be fewer than n tags before the end: continue with last', schema: {type: string}}
        - {name: order, in: query, description: 'version: the highest first, then tags without a version', schema: {type: string, enum: [newest, name, version], default: newest}}
        - {name: vulnerabilities, in: query, description: 'Add them to each tag. There may be fewer than n tags before the end', schema: {type: string, enum: [counts]}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, description: The last of the answer before, schema: {type: string}}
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
                        since: {type: string, format: date-time}
                        pushed: {type: string, format: date-time, nullable: true, description: 'Like since, but for an imported tag the time of its push at the source; null if that is not known'}
                        by: {type: string}
                        promotion: {type: string, nullable: true, description: The promotion that set the tag}
                        ends: {type: string, format: date-time, description: Only if the tag expires}
                        bytes: {type: integer, nullable: true, description: 'Of the image with all platforms; null if a part is missing'}
                        platforms: {type: array, items: {type: string}, description: 'Such as linux/arm64; empty for an image without an index'}
                        vulnerabilities: {$ref: '#/components/schemas/Vulnerabilities'}
                        also_in: {type: array, items: {type: string}, maxItems: 20, description: 'Other tags that name the same image, as REPOSITORY:TAG, in this repository and in others that the caller may pull from'}
                  history:
                    type: array
                    description: The images that the tag has named, newest first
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
                  history_cut_until: {type: string, format: date-time, description: 'Only if what ended until then may be missing'}
                  last: {type: string, nullable: true, description: Ask with it for the next ones; null at the end}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Give an image of the repository a further tag, or move a tag to it
      description: Judged like a push of the manifest. Takes the actions pull and add, or with replaces pull and retag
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
                replaces: {type: string, description: 'The digest that the tag names now. Without it, the tag must not exist. Otherwise 409'}
      responses:
        '200':
          description: The tag
          content: {application/json: {schema: {type: object, required: [repository, tag, digest]}}}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Delete one tag; its image stays
      operationId: deleteTag
      tags: [Images]
      x-caisson-right: delete
      parameters:
        - {name: tag, in: query, required: true, schema: {type: string}}
        - {name: digest, in: query, description: 'Only if it names this image; otherwise 409', schema: {type: string}}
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
        "readme", from the newest of the last 100 tags that has one. Otherwise the annotation
        org.opencontainers.image.description of the newest image. For a name that ends in /images, this path is
        that of an image with the tag readme
      operationId: getReadme
      tags: [Images]
      x-caisson-right: pull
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
      description: A request works for some seconds. Repeat it until is_done. Refused if an image has a lease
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
      summary: List the images of a repository, also those without a tag
      description: Platforms of an index and attachments are left out, unless they have a tag of their own
      operationId: listImages
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: repository, in: query, required: true, schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, description: The last of the answer before, schema: {type: string}}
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
                  last: {type: string, nullable: true, description: Ask with it for the next ones; null at the end}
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
        - {name: vulnerabilities, in: query, description: 'Add their numbers, or also their list', schema: {type: string, enum: [counts, list]}}
        - {name: compare, in: query, description: 'The image before, as a digest, a tag, or REPOSITORY@DIGEST', schema: {type: string}}
      responses:
        '200':
          description: The image
          content: {application/json: {schema: {$ref: '#/components/schemas/Image'}}}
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
      summary: Get the packages of an SBOM, or the build and inputs of a provenance
      description: >-
        Reads SPDX 2 and CycloneDX in JSON, and SLSA provenance 0.2 and 1, up to 60 MiB. 503 while the node reads too many others
      operationId: getAttachment
      tags: [Images]
      x-caisson-right: pull
      parameters:
        - {name: platform, in: query, description: 'As the image names it; leaves out the attachments of its other platforms', schema: {type: string}}
        - {name: q, in: query, description: 'Only items with this text in a member, ignoring case', schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 10000}}
        - {name: last, in: query, description: The last of the answer before, schema: {type: string}}
      responses:
        '200':
          description: The attachment, with its content or a problem
          content: {application/json: {schema: {$ref: '#/components/schemas/Attachment'}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/usage:
    get:
      summary: Get the space that repositories use, alone and together
      description: >-
        Counting looks at each blob: an answer may end before n repositories, even without any. Continue with last
      operationId: getUsage
      tags: [Images]
      x-caisson-right: admin
      parameters:
        - {name: repositories, in: query, description: 'A pattern such as dev/**; default: all', schema: {type: string}}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, description: The last of the answer before, schema: {type: string}}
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
                        bytes: {type: integer, description: All that it holds}
                        alone: {type: integer, description: Content that no other repository has}
                        together: {type: integer, description: 'Content that only repositories of the pattern have, counted in the first of them: the sum is the content that no repository outside the pattern has'}
                        tags: {type: integer}
                        pushed: {type: string, format: date-time, nullable: true, description: The last push of a new image}
                        pulled: {type: string, format: date-time, nullable: true, description: 'The last pull, as known within an hour'}
                  last: {type: string, nullable: true, description: Ask with it for the next ones; null at the end}
        default: {$ref: '#/components/responses/Errors'}
  /helm/index.yaml:
    get:
      summary: List the Helm charts that the caller may pull
      description: 'For `helm repo add`. A chart has its 1000 newest versions'
      operationId: getCharts
      tags: [Images]
      x-caisson-right: pull
      responses:
        '200':
          description: An index whose charts have addresses with oci://
          content: {application/yaml: {schema: {type: object}}}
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
          content: {application/yaml: {schema: {type: object}}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/caches:
    get:
      summary: List cache repositories and their usage
      operationId: getCaches
      tags: [Storage]
      x-caisson-right: admin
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
                        bytes: {type: integer}
                        tags: {type: integer}
                        since: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Errors'}
    put:
      summary: Make the repositories of a pattern caches, or change their size
      description: >-
        Their content has one copy. When they are full, the least recently used images go. Repositories of pipelines
        and remotes never become caches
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
                max_bytes: {allOf: [{$ref: '#/components/schemas/Size'}], description: Of all of them together}
                force: {type: boolean, description: Also if there are repositories that match}
      responses:
        '200':
          description: The cache
          content:
            application/json:
              schema: {type: object, required: [repositories, max_bytes]}
        default: {$ref: '#/components/responses/Errors'}
    delete:
      summary: Turn the repositories of a cache into ordinary ones again
      operationId: deleteCache
      tags: [Storage]
      x-caisson-right: admin
      parameters:
        - {name: repositories, in: query, required: true, schema: {type: string}}
      responses:
        '204': {description: It is no cache}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/renames:
    post:
      summary: Rename a repository
      description: Its tags and images come along in one step. The answer waits up to ten seconds for a long history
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
                alias_for: {type: string, description: 'How long the old name still answers, with a Warning: 90d'}
      responses:
        '200':
          description: It has the new name
          content:
            application/json:
              schema: {type: object, required: [from, to]}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/aliases:
    get:
      summary: List old names of repositories that still answer
      operationId: getAliases
      tags: [Images]
      x-caisson-right: admin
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
      summary: End an old name
      operationId: deleteAlias
      tags: [Images]
      x-caisson-right: admin
      parameters:
        - {name: name, in: query, required: true, schema: {type: string}}
      responses:
        '204': {description: It does not answer any more}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/overlaps:
    get:
      summary: List what overlaps a promotion-only stage
      description: Only data of earlier versions has overlaps, and the stage wins. At most 1,000 are listed
      operationId: getOverlaps
      tags: [Images]
      x-caisson-right: admin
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
                        remedy: {type: string, description: The command that ends the overlap}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/unmatched-patterns:
    get:
      summary: List the repository patterns in settings that match no repository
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
        - {name: q, in: query, required: true, description: 'A part of a repository''s name, or of an old name that still works; the beginning of a tag, also as REPOSITORY:TAG, with a host or without the folders; at least 6 digits of a digest or a commit; the id of a vulnerability', schema: {type: string, minLength: 2, maxLength: 300}}
        - {name: n, in: query, description: Of each kind, schema: {type: integer, default: 20, maximum: 100}}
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
        - {name: package, in: query, description: 'Its name as the scanner has it, without wildcards; this or cve is needed', schema: {type: string}}
        - {name: repository, in: query, description: Search only this one, schema: {type: string}}
        - name: installed
          in: query
          description: >-
            With package alone: also list the versions without a known vulnerability, from the package lists of the
            registry's scanners. The group of a Java package may then be left out
          schema: {type: boolean, default: false}
        - {name: n, in: query, schema: {type: integer, default: 100, maximum: 1000}}
        - {name: last, in: query, description: The last of the answer before, schema: {type: string}}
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
                  last: {type: string, nullable: true, description: Ask with it for the next ones; null at the end}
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
      summary: Name a set of images before its promotion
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
        - {name: changed, in: query, schema: {type: boolean}, description: Only tags that name another image now or are gone}
        - {name: repository, in: query, schema: {type: string}, description: Only this repository of the stage; 404 if it has none such}
        - name: rollback
          in: query
          schema: {type: boolean}
          description: >-
            Only the tags that a rollback to that time restores: the items for a promotion of the kind rollback. 404 if
            the stage no longer has one of their images.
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
                  rollback:
                    type: object
                    description: On the first page, if requested; what the rollback does not change
                    required: [newer, left, has_hidden]
                    properties:
                      newer: {$ref: '#/components/schemas/SomeTags'}
                      left: {$ref: '#/components/schemas/SomeTags'}
                      barred: {$ref: '#/components/schemas/SomeTags'}
                      has_hidden: {type: boolean, description: Tags have moved in repositories that the caller may not pull from}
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
                  cut_until: {type: string, description: 'Until this time, promotions whose images are gone were cut'}
                  revisions:
                    type: array
                    items:
                      type: object
                      required: [revision, promotion, kind, time, requester, committer, raft_index, moved, approvals, overrides]
                      properties:
                        approvals:
                          type: array
                          description: Those of the plan that was committed
                          items: {type: object, required: [actor, comment, time]}
                        overrides:
                          type: array
                          description: Those of the plan that was committed
                          items: {type: object, required: [actor, gates, reason, time]}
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
        - {name: tag, in: query, schema: {type: string}, description: "Only images with this tag (default: the newest tag of each repository)"}
        - {name: versions, in: query, schema: {type: boolean}, description: "Add the version of each image, by the tags that it has now"}
        - {name: registry, in: query, schema: {type: string}, description: "Registry for the image names (default: the Host of the request)"}
        - {name: revision, in: query, schema: {type: integer}}
        - {name: index, in: query, schema: {type: integer}}
        - {name: at, in: query, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: n, in: query, schema: {type: integer, default: 10000, maximum: 10000}, description: The first images only}
      responses:
        '200':
          description: One image per repository
          content:
            application/json:
              schema:
                type: object
                required: [pipeline, stage, revision, raft_index, registry, images]
                properties:
                  revision: {type: integer, nullable: true, description: 'The revision at the requested time; null if it was cut'}
                  images:
                    type: array
                    items:
                      type: object
                      required: [name, repository, tag, digest]
                      properties: {version: {$ref: '#/components/schemas/Version'}}
            application/yaml: {schema: {type: object}}
            text/plain: {schema: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/digests:
    get:
      summary: Find the images whose digest begins with some digits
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
                  digests: {type: integer, description: 'How many different digests match. If the list is cut, only 1 is exact'}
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
                        promotion: {type: string, description: Its receipt can be asked for here}
                        remote: {type: string}
                        key: {type: string, description: The public key that signed the receipt}
                        known_key: {type: string, nullable: true, description: 'Its name, if an administrator has made it known'}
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
                    description: 'Some images are left out: the search ends after about 2,000 manifests and attachments'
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
      summary: Get the signed statement about a committed promotion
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
      responses:
        '200':
          description: The newest report for each context and reporter
          content:
            application/json:
              schema:
                type: object
                required: [digest, statuses]
                properties: {statuses: {type: array, items: {$ref: '#/components/schemas/Status'}}}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Report the result of a check, with the caller as reporter
      description: The digest is that of a manifest. For that of a config or a layer, the message of the 404 names the image.
      operationId: createStatus
      tags: [Promotions]
      x-caisson-right: pull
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
      summary: List active freezes and quarantines
      operationId: listHolds
      tags: [Promotions]
      x-caisson-right: login
      parameters:
        - {name: hidden, in: query, schema: {type: boolean}, description: 'For a second site: add fingerprints of the quarantines that the caller may not see'}
      responses:
        '200':
          description: The freezes and quarantines, oldest first
          content:
            application/json:
              schema:
                type: object
                required: [holds]
                properties:
                  holds: {type: array, items: {$ref: '#/components/schemas/Hold'}}
                  hidden:
                    type: array
                    items:
                      type: object
                      required: [fingerprint, mode, hops]
                      properties:
                        fingerprint: {type: string, description: The digest of the quarantined digest's text}
                        mode: {type: string, enum: [block-promotion, block-pull]}
                        hops: {type: integer, description: The number of sites that it has followed through}
        default: {$ref: '#/components/responses/Errors'}
    post:
      summary: Freeze a stage, a pipeline, some repositories or everything
      operationId: createFreeze
      tags: [Promotions]
      x-caisson-right: admin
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
                until: {type: string, format: date-time}
                for: {type: string, example: 4h}
      responses:
        '201': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/holds/{id}:
    parameters: [{$ref: '#/components/parameters/id'}]
    delete:
      summary: Lift a freeze or a quarantine
      operationId: liftHold
      tags: [Promotions]
      x-caisson-right: admin
      parameters:
        - {name: reason, in: query, schema: {type: string}}
      responses:
        '204': {description: Lifted}
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/quarantines:
    post:
      summary: Quarantine a digest and every image that contains it
      operationId: createQuarantine
      tags: [Promotions]
      x-caisson-right: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [digest, reason]
              properties:
                digest: {type: string}
                mode: {type: string, enum: [block-promotion, block-pull]}
                reason: {type: string, maxLength: 512}
                until: {type: string, format: date-time}
                for: {type: string, example: 4h}
      responses:
        '201': {$ref: '#/components/responses/Object'}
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
            The records in order; each contains the hash of the previous one. There may be fewer than n before the
            end: continue with after=last until there are none. If the newest come first, continue with before=last
            until last is 0. If records after the given one were cut, the answer is 404
          content:
            application/json:
              schema:
                type: object
                required: [entries, last]
                properties:
                  entries: {type: array, items: {$ref: '#/components/schemas/AuditEntry'}}
                  last: {type: integer, description: Number of the last record that was looked at}
                  cut:
                    type: object
                    description: The last record that was cut, if the request reaches back to it
                    required: [number, time, digest]
        default: {$ref: '#/components/responses/Errors'}
  /api/v1/activity:
    get:
      summary: List the activity that the caller may see, newest first
      description: >-
        Records of the audit trail. Callers with the right audit on the cluster see all of them. Others see their own
        actions, and those on promotions and repositories that they may see, without addresses and jobs.
      operationId: listActivity
      tags: [Records]
      x-caisson-right: login
      parameters:
        - {name: since, in: query, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: until, in: query, description: Only records from before this time, schema: {$ref: '#/components/schemas/PastTime'}}
        - {name: actions, in: query, description: Add the names of all actions, schema: {type: boolean}}
        - {name: action, in: query, schema: {type: string}}
        - {name: actor, in: query, schema: {type: string}}
        - {name: object, in: query, schema: {type: string}}
        - {name: digest, in: query, description: Only records that name the digest, schema: {type: string}}
        - {name: pipeline, in: query, schema: {type: string}}
        - {name: promotion, in: query, schema: {type: string}}
        - {name: before, in: query, description: Only records with a lower number, schema: {type: integer}}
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
                  last: {type: integer, description: Number of the last record that was looked at; 0 at the end}
                  actions: {type: array, items: {type: string}}
        default: {$ref: '#/components/responses/Errors'}
components:
  securitySchemes:
    basic: {type: http, scheme: basic}
  parameters:
    pageSize: {name: n, in: query, schema: {type: integer, minimum: 1, maximum: 1000}, description: The most items of a page}
    pageAfter: {name: last, in: query, schema: {type: string}, description: That of the page before}
    id: {name: id, in: path, required: true, schema: {type: string, minLength: 26, maxLength: 26}}
    user: {name: user, in: path, required: true, description: "A new one has 1 to 64 ASCII letters, digits and ._-@~, the first a letter or digit", schema: {type: string}}
    robot: {name: robot, in: path, required: true, schema: {type: string}}
    pipeline: {name: pipeline, in: path, required: true, schema: {type: string}}
    remote: {name: remote, in: path, required: true, schema: {type: string}}
    nodes: {name: nodes, in: query, description: 'The nodes whose requests to registries count in "up", "trouble", "limit_remaining" and "answered": all of them; by default the one that is asked', schema: {type: string, enum: [all]}}
    virtual: {name: virtual, in: path, required: true, schema: {type: string}}
    mirror: {name: mirror, in: path, required: true, schema: {type: string}}
    retention: {name: retention, in: path, required: true, schema: {type: string}}
  responses:
    Text: {description: Plain text}
    Waiting:
      description: Nothing has changed yet; the people in a pipeline's "changes" have to agree
      content:
        application/json:
          schema:
            type: object
            required: [state, pipeline, revision, agreed, wanted, message]
            properties:
              state: {type: string, enum: [waiting]}
              pipeline: {type: string, description: The first one whose people have not agreed}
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
              has_password: {type: boolean, description: 'One of this registry, which can be changed here'}
              administrator: {type: boolean}
              expires: {type: string, format: date-time, description: 'The end of the session, unless it is used'}
              key: {type: object, description: The key that the caller logged in with, properties: {name: {type: string}, expires: {type: string, format: date-time}}}
              job: {type: object, description: The origin of the job that logged in with its token}
    PersonKey:
      description: The key as name and password, shown once
      content:
        application/json:
          schema:
            type: object
            required: [name, username, password, expires]
            properties: {name: {type: string}, username: {type: string}, password: {type: string}, expires: {type: string, format: date-time}}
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
        keep_deleted: {type: string, description: 'How long collected content stays; default: 7d'}
        read_only: {type: boolean}
        redirect_networks: {type: array, items: {type: string}}
        public_endpoint: {type: string}
        adopt_prefix: {type: string}
        delete_adopted: {type: boolean, description: 'Once true, it stays'}
        force: {type: boolean, description: 'Use the place, whatever its owner.json says, and even if objects may be missing there'}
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
          description: Reasons are those of the node that answers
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
              before: {type: object, nullable: true, description: "The members that differ, as texts for people"}
              after: {type: object, nullable: true}
        more: {type: boolean, description: "Not all is listed: there is too much, the request takes further steps, or the caller may not see the rest"}
        warnings: {type: array, items: {type: string}, description: 'For administrators: the gates and votes that could no longer pass, and the images that would lose their receipts'}
        withdraws_receipts: {type: boolean, description: 'Only if images would lose the receipts of their stage'}
        waits: {type: object, description: "The request would only wait for a pipeline's vote: its answer 202. For /config, its member changes lists all that would wait, each with what and pipeline"}
    Size: {oneOf: [{type: integer, minimum: 0}, {type: string}], description: 'Bytes, or a text such as 500GB or 2GiB'}
    PastTime: {type: string, description: 'RFC 3339, or a duration such as 2h for so long ago'}
    NextPage: {type: string, nullable: true, description: 'For the next page, as its parameter last; null at the end'}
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
      description: A job as described by the issuer of its token; fields that the token lacks are left out
      properties:
        issuer: {type: string, description: Its name here}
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
        follow: {type: string, description: 'Instead of a remote: the URL of another Caisson, whose receipts come, too'}
        credentials: {type: string, description: 'With follow: a file in the nodes'' directory remote_credentials'}
        repositories: {type: array, items: {type: string}, description: 'Names as the registry has them, and patterns such as team/**'}
        tags:
          type: object
          description: Which tags; left out, all
          properties:
            match: {type: array, items: {type: string}, description: 'Patterns, with # for digits'}
            deny: {type: array, items: {type: string}, description: 'Patterns of tags that are left out, even if they match'}
            from: {description: 'Only this version and higher ones, such as "1.27"'}
            newest: {type: integer, minimum: 1, maximum: 1000, description: Only so many of the highest versions}
        platforms: {type: array, items: {type: string}, description: 'Such as linux/amd64; left out, all'}
        every: {type: string, description: 'How often it looks for new images, such as 6h; by default that, and 1m with follow'}
        budget: {type: integer, minimum: 1, description: Pulls that it may make in 6 hours}
    MirrorState:
      type: object
      required: [repositories, tags, failed, complete, lag_seconds, pulls]
      properties:
        repositories: {type: integer}
        tags: {type: integer}
        failed: {type: integer, description: Repositories whose last look failed}
        is_empty: {type: boolean, description: 'No look found an image to take, so all count as failed'}
        complete: {type: string, format: date-time, nullable: true, description: 'All images that the registry had then and the mirror selects are here'}
        lag_seconds: {type: integer, description: 'Since then, or since the settings changed'}
        pulls: {type: integer, description: Since the last reset of the budget}
        waits: {type: string, enum: [frozen, offline], description: 'The state of its remote that keeps the mirror from looking for new images; absent if it looks'}
    Mirror:
      type: object
      required: [name, remote, repositories, tags, platforms, every, state]
      properties:
        name: {type: string}
        remote: {type: string, description: The remote whose images it gets}
        follow: {type: string, description: 'Instead of a remote: the URL of another Caisson, whose receipts come, too'}
        credentials: {type: string, description: 'With follow: a file in the nodes'' directory remote_credentials'}
        repositories: {type: array, items: {type: string}, description: 'Names as the registry has them, and patterns such as team/**'}
        tags:
          type: object
          description: Which tags; left out, all
          properties:
            match: {type: array, items: {type: string}, description: 'Patterns, with # for digits'}
            deny: {type: array, items: {type: string}, description: 'Patterns of tags that are left out, even if they match'}
            from: {description: 'Only this version and higher ones, such as "1.27"'}
            newest: {type: integer, minimum: 1, maximum: 1000, description: Only so many of the highest versions}
        platforms: {type: array, items: {type: string}, description: 'Such as linux/amd64; left out, all'}
        every: {type: string, description: 'How often it looks for new images, such as 6h; by default that, and 1m with follow'}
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
        fresh: {type: string, description: 'How long a tag counts without another question to the registry, such as 1m'}
        fixed: {type: array, items: {type: string}, description: 'Patterns of tags that never move; #: digits'}
        allow: {type: array, items: {type: string}, description: 'Patterns of names in the registry that may be pulled; none: all'}
        deny: {type: array, items: {type: string}, description: 'Patterns of names that may not be pulled, even if allow has them'}
        rate: {description: 'Bytes a second from the registry, also as 50MB; 0: no limit'}
        copies: {type: integer, minimum: 1, description: Of its content in the cluster}
        direct: {type: boolean, description: 'May people pull from it? Otherwise only promotions do'}
        offline: {type: boolean, description: Ask the registry nothing}
        keep:
          type: object
          description: Limits that are left out do not apply
          properties:
            unused: {type: string, description: 'Images that were not pulled for this time go, such as 30d'}
            bytes: {description: 'Above this size, the least recently pulled images go; also as 200GiB'}
            gone: {type: string, description: 'How long a tag stays that the registry no longer has; 0s: not at all'}
    Retention:
      type: object
      required: [retention, repositories, tags, stages, keep, changed, by]
      properties:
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
        retention: {type: string, description: 'The rule''s name, as in the address; a preview needs it'}
        repositories: {type: array, items: {type: string}, description: 'Patterns such as dev/**'}
        tags: {type: array, items: {type: string}, description: 'Patterns such as pr-*; none: all tags'}
        kinds: {type: array, items: {type: string}, description: 'image, chart, or artifact types; none: all kinds'}
        stages: {type: array, items: {type: string}, description: 'Only in promotion-only repositories of these stages; none: only in others'}
        keep:
          type: object
          description: A tag stays if one of these wants it
          properties:
            newest: {type: integer, description: 'So many tags, those pushed last; 1 if it is left out'}
            images: {type: integer, description: 'In place of newest: all tags of so many images, those pushed last'}
            versions: {type: integer, description: 'So many of the highest releases of each variant'}
            within: {type: string, description: 'Tags pushed since then, such as 30d'}
            pulled: {type: string, description: 'Tags pushed or pulled since then, such as 90d'}
            all: {type: boolean}
        undo: {type: string, description: 'How long an image can come back after its last tag went; 3d'}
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
              is_unranked: {type: boolean, description: 'The rule keeps versions, and the tag is none'}
        last: {type: string, nullable: true, description: 'For the next page; null: this is the last'}
        tags: {type: integer, description: How many there are}
        removes: {type: integer, description: How many of them the rule in the body removes}
        bytes: {type: integer, description: 'Content that nothing else refers to, once'}
        is_complete: {type: boolean, description: 'False: the totals are too low, or there are more pages and no n was sent'}
        unranked: {$ref: '#/components/schemas/Unranked'}
    Unranked:
      type: object
      description: Tags that are no versions, under rules that keep versions; with a rule in the body, under that one
      required: [tags, removed, examples]
      properties:
        tags: {type: integer}
        removed: {type: integer}
        examples:
          type: array
          description: Up to ten that stay, and ten that go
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
        robots: {type: array, items: {type: object}, description: 'The same; a new one has no key yet'}
        trust: {type: array, items: {type: object}, description: 'As PUT /api/v1/trust/{rule}'}
        groups: {type: array, items: {type: object}, description: 'As PUT /api/v1/groups/{group}; fields that are left out are empty'}
        everybody: {type: array, items: {type: object}, description: 'One entry, anonymous, with bindings and deny'}
        remotes: {type: array, items: {type: object}, description: 'As PUT /api/v1/remotes/{remote}'}
        virtuals: {type: array, items: {type: object}, description: 'As PUT /api/v1/virtuals/{virtual}'}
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
        buckets: {type: array, items: {type: object}, description: 'At most one, as PUT /api/v1/bucket; never pruned'}
        signing-keys: {type: array, items: {type: object}, description: 'Of other clusters, as PUT /api/v1/signing-keys/{cluster}'}
        webhooks: {type: array, items: {type: object}, description: 'As PUT /api/v1/webhooks/{webhook}, with name; URLs are hidden'}
    Scanner:
      type: object
      description: Without a tool it has only a name, and gets no jobs. With one, it needs key and database.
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
            cursor: {type: string, description: The events up to this one are done}
            newest: {type: string, description: The cursor of the newest event in the log}
            waiting: {type: integer, description: The events that it has yet to get}
            partial: {type: boolean, description: 'The count ended early: there may be more'}
            oldest: {type: string, format: date-time, nullable: true, description: The time of the first of them}
            error: {type: string, nullable: true, description: Why the next event is not delivered}
            failing_since: {type: string, format: date-time, nullable: true}
            dropped: {type: integer, description: Events that left the log before their turn}
            skipped:
              type: array
              description: The last 20 events that the receiver refused for good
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
        fresh: {type: string, description: 'How long a tag counts without another question to the registry, such as 1m'}
        fixed: {type: array, items: {type: string}, description: 'Patterns of tags that never move; #: digits'}
        allow: {type: array, items: {type: string}, description: 'Patterns of names in the registry that may be pulled; none: all'}
        deny: {type: array, items: {type: string}, description: 'Patterns of names that may not be pulled, even if allow has them'}
        rate: {description: 'Bytes a second from the registry, also as 50MB; 0: no limit'}
        copies: {type: integer, minimum: 1, description: Of its content in the cluster}
        direct: {type: boolean, description: 'May people pull from it? Otherwise only promotions do'}
        offline: {type: boolean, description: Ask the registry nothing}
        keep:
          type: object
          description: Limits that are left out do not apply
          properties:
            unused: {type: string, description: 'Images that were not pulled for this time go, such as 30d'}
            bytes: {description: 'Above this size, the least recently pulled images go; also as 200GiB'}
            gone: {type: string, description: 'How long a tag stays that the registry no longer has; 0s: not at all'}
        state:
          type: object
          required: [bytes, tags, anonymous]
          properties:
            bytes: {type: integer}
            tags: {type: integer}
            anonymous: {type: boolean, description: 'May everybody pull from it, as clients of a mirror do?'}
            up: {type: boolean, description: 'Was the last answer that this node, or with nodes=all any node, got from the registry good? Missing if it was not asked in the last hour'}
            barred: {type: string, description: 'Why this node would not connect to the upstream, if that is an address and no name'}
            trouble: {type: string, description: 'The last failure, if no good answer followed'}
            answered: {type: string, format: date-time, description: The last good answer}
            limit_remaining: {type: integer, description: 'Pulls that the registry still allows, if it says so'}
            frozen:
              type: object
              required: [since, by, reason]
              properties: {since: {type: string, format: date-time}, by: {type: string}, reason: {type: string}}
            ending: {type: boolean, description: It is being removed}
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
        keys: {type: integer, description: 'Those that are known, or the certificates in certificate_ca'}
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
        members:
          type: array
          items:
            type: object
            required: [id, role]
            properties:
              id: {type: string}
              role: {type: string, enum: [leader, follower, learner]}
              version: {type: string}
              build: {type: string, description: The commit it was built from; absent if it is not known}
              kept_free_bytes: {type: integer, description: Its free_space_mark; absent until it has reported}
              witness: {type: boolean, description: It holds content only in place of other members; absent for those}
              held_blobs: {type: integer, description: What a witness holds now}
              held_bytes: {type: integer}
              health:
                type: string
                enum: [good, disk_slow, behind, disk_hangs, disk_fails, stuck, unknown, not_reported]
                description: 'By its own report. unknown: there is no recent one; not_reported: it runs an earlier version'
              disk_wait_ms: {type: integer, description: How long its disk keeps it waiting; absent if that is not known}
              out_of_inodes: {type: boolean, description: Present if its disk has no room for more files}
              certificates:
                type: object
                description: Times at which its certificates end; absent if they are not known
                properties:
                  peers: {type: string, description: Shown to other members}
                  clients: {type: string, description: Shown to clients; absent without TLS}
        under_replicated: {type: integer, description: Blobs with fewer copies than they should have}
        under_replicated_seconds: {type: integer, description: 'Age of the oldest of them; of more than 100, it is that of some'}
        can_lose_a_node:
          type: object
          required: ['yes', why]
          properties:
            'yes': {type: boolean}
            answer: {type: string, enum: ['yes', 'no', unknown], description: 'unknown: a report is missing or old'}
            why: {type: string}
        problems:
          type: array
          description: The first 32 problems of the cluster, causes before effects
          items:
            type: object
            required: [kind, urgent, text]
            properties:
              kind: {type: string, description: 'Such as sick, log_link, content_link, clone or unknown; later versions may add kinds'}
              urgent: {type: boolean, description: 'Clients may notice it, or data is in danger'}
              node: {type: string, description: The name of the node that has it; absent if it is the whole cluster's}
              other: {type: string, description: 'For a link, the name of the node at its other end'}
              text: {type: string}
              remedy: {type: string, description: Absent if it ends by itself}
        warnings: {type: array, items: {type: string}, description: Problems that need attention}
        last_backup: {type: string, format: date-time, nullable: true, description: When the last complete backup ended}
        bucket:
          type: object
          description: The bucket as this node sees it; absent if there is none
          required: [condition, stored_bytes, waiting_bytes, dead_bytes, missing_objects, cache_bytes, cache_limit_bytes]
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
            stored_bytes: {type: integer}
            waiting_bytes: {type: integer, description: Content that waits to be written}
            dead_bytes: {type: integer, description: Objects that wait to be deleted}
            missing_objects: {type: integer, description: 'Objects that are lost, and not written again yet'}
            unreadable_objects: {type: integer, description: Those of the missing objects that the bucket does not return}
            lifecycle: {type: string, enum: [none, rule_found, unchecked], description: What the last verify learned about lifecycle rules; absent before the first}
            cache_bytes: {type: integer, description: This node's copies that may leave its disk}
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
              description: The latest series of collections without a pause of a minute, by any leader; absent before the first
              required: [began, ended, manifests, links, blobs, bytes]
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
        key: {type: string, description: 'The cluster''s public key (Ed25519), in hex'}
        copies: {type: integer, description: Number of proven copies of the blob with the fewest}
        cold_blobs: {type: integer, description: Blobs that are in the bucket and may leave the disks; absent if there are none}
        waiting: {type: array, items: {type: string}, description: Nodes that have not responded}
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
    User:
      type: object
      required: [name, bindings]
      properties:
        name: {type: string}
        bindings: {type: array, items: {$ref: '#/components/schemas/Binding'}}
        deny: {type: array, items: {$ref: '#/components/schemas/Binding'}, description: Refused even if another grant allows it}
        person: {type: string, description: "The person who owns this account; absent if it has no other owner"}
        person_removed: {type: boolean, description: 'In lists, as for a robot'}
        disabled: {type: boolean, description: 'In lists; present if its directory or issuer no longer confirms the person'}
        inherited: {$ref: '#/components/schemas/Inherited'}
    Robot:
      type: object
      required: [name, person, bindings, keys]
      properties:
        name: {type: string}
        person: {type: string}
        person_removed: {type: boolean, description: Present if the person's account was removed or disabled}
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
              ends_soon: {type: boolean, description: Present if it is the newest key and should be replaced now}
    Inherited:
      type: object
      description: In lists; what a subject has through groups or as everybody, each with "through". Absent if nothing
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
    Group:
      type: object
      required: [name, members, bindings]
      properties:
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
        state: {type: string, enum: [answers, silent, lost], description: 'lost: silent for a day, and its groups count no more'}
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
        account:
          type: object
          properties:
            groups: {type: array, items: {type: string}}
            sources: {type: array, items: {type: string}, description: The directories and issuers that it is linked to}
            disabled: {type: boolean}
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
        name: {type: string}
        number: {type: integer}
        revision: {type: string}
        document: {type: object}
        yaml: {type: string, description: The document as caisson pipeline show prints it. Present only if it was requested}
        change_waits: {type: boolean, description: A change of it waits for approval}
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
    PromotionRequest:
      type: object
      required: [pipeline, to, items]
      properties:
        pipeline: {type: string}
        kind:
          type: string
          enum: [promote, rollback, sync]
          description: "sync: only new attachments of images that the stage already has"
        to: {type: string}
        items:
          type: array
          minItems: 1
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
        expect: {type: object, additionalProperties: {type: string, nullable: true}}
        reason: {type: string, maxLength: 1024}
        answers:
          type: object
          description: Answers to the questions of the stage's checklists
          additionalProperties: {type: string}
        dry_run: {type: boolean}
        wait: {oneOf: [{type: integer, maximum: 60}, {type: string}], description: 'Seconds, or a duration such as 30s'}
    Promotion:
      type: object
      required: [id, pipeline, from, to, kind, state, requester, plan_hash, items, approvals]
      properties:
        id: {type: string}
        kind: {type: string, enum: [promote, rollback, sync, automatic, import]}
        state:
          type: string
          enum: [evaluating, awaiting_approval, blocked, ready, committed, rejected, cancelled, superseded]
        items:
          type: array
          items:
            type: object
            properties:
              version: {$ref: '#/components/schemas/Version'}
              tags:
                type: array
                description: 'Each tag that it sets, with the image that the tag leaves; expect is null for a new tag'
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
        explanation: {type: string, description: The summary in the current wording; absent if that is the same}
        end_reason: {type: string, description: Why it ended without a commit}
        is_fetching: {type: boolean, description: 'Only while it waits for nothing but layers from the bucket, and this node knows of no outage or full disk'}
        receipts_pending: {type: boolean, description: 'Only while the receipts of its stage are yet to be stored'}
        you:
          type: object
          description: The actions that the caller may take; only while it is open
          required: [may, why_not]
          properties:
            may: {type: array, items: {type: string, enum: [approve, reject, override, cancel]}}
            owns_requester: {type: boolean, description: 'Present if the requester is another account of the caller, such as a robot that the caller owns'}
            approval_finishes: {type: boolean, description: 'With the approval of the caller, every gate would pass'}
            why_not: {type: string, nullable: true, description: Why the caller may not approve it; null if the caller may}
        is_repeat: {type: boolean, description: "The answer to a request whose Idempotency-Key was used before"}
        brings_nothing: {type: boolean, description: "Only in the dry run of a sync: the stage has every attachment"}
    Gate:
      type: object
      required: [id, type, result, detail]
      properties:
        id: {type: string}
        type: {type: string}
        result: {type: string, enum: [pass, warn, pending, fail, overridden]}
        detail: {type: string}
        explanation: {type: string, description: The detail in the current wording; absent if that is the same}
        short: {type: string, description: 'A few words that change only with the result, such as "1 of 2 approvals"'}
        have: {description: 'The current value, a number or a text; absent if the gate does not count'}
        want: {description: 'The required value, likewise'}
        people:
          type: array
          description: The people who can let it pass, if it needs any; "group:NAME" stands for the people in a group
          items: {type: string}
        code: {type: string}
        fix: {type: string}
        remedy: {type: string, description: The fix in the current wording; absent if that is the same}
        fixes:
          type: array
          description: All steps that are left, where there are several; fix has the first. Only in explainPromotion
          items: {type: string}
        scan:
          type: object
          description: Of the scans that the gate waits for, the one that will take longest. Only in explainPromotion
          required: [scanner, is_running, position, wait_seconds, absent_since]
          properties:
            scanner: {type: string}
            is_running: {type: boolean}
            position: {type: integer, description: '1: it is next; 0: it is running, or waits for a newer database'}
            wait_seconds: {type: integer, nullable: true, description: An estimate}
            absent_since: {type: string, nullable: true, description: 'No worker has asked since this time'}
        by_scanner: {type: boolean, description: 'It fails by the verdict of one of the registry''s scanners'}
        ready_at: {type: string, format: date-time}
        evidence:
          type: array
          description: Manifests of the signatures and attestations behind the result
          items: {type: string}
    NewestTag:
      type: object
      required: [tag, digest, since, by, version, has_version_tag, channels]
      properties:
        tag: {type: string}
        digest: {type: string}
        since: {type: string, format: date-time}
        by: {type: string}
        version: {$ref: '#/components/schemas/Version'}
        has_version_tag: {type: boolean, description: Is the version a tag of this repository}
        channels:
          type: array
          description: >-
            Those that the stage declares, otherwise tags without a digit. Outside of promotion-only stages, only those
            of this image
          items:
            type: object
            required: [tag, digest, version]
            properties: {tag: {type: string}, digest: {type: string}, version: {$ref: '#/components/schemas/Version'}}
    Version:
      type: string
      nullable: true
      description: >-
        The tag that names the version of an image best. If it has only channels, such as stable: its version in an
        earlier stage that the caller may pull from, or null
    Severities:
      type: object
      description: Numbers of vulnerabilities
      required: [critical, high, medium, low, unknown]
      additionalProperties: {type: integer}
    SearchCoverage:
      type: object
      description: >-
        The images that this page of a search for a vulnerability or a package has passed, of those that the caller may
        pull. Add up the numbers of all pages. Each platform of an index is an image. Attached SBOMs are not searched
      required: [complete, incomplete, unreadable, not_scanned]
      properties:
        complete: {type: integer, description: Searched in full}
        outdated: {type: integer, description: 'Searched in full, but a result is from an older database or a former key of its scanner'}
        incomplete: {type: integer, description: 'A report has a gap, lacks the list of packages that the search needs, or has more findings than are listed'}
        unreadable: {type: integer, description: 'No node could provide the findings, or a long report has left some out'}
        not_scanned: {type: integer, description: 'Without a result or a verified report, including platforms that a remote has not fetched'}
    ScanOutcome:
      type: string
      enum: [clean, findings, incomplete]
      description: What is incomplete may have findings too, and is never clean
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
          description: 'Without any, the counts say nothing'
          items:
            type: object
            required: [platform, scanner, signer, time, is_deleted]
            properties:
              signer: {type: string, description: 'A key of the pipeline, or a scanner of the registry'}
              is_attached: {type: boolean, description: False for the result of a scanner of the registry}
              counts: {$ref: '#/components/schemas/Severities'}
              nothing: {type: string, nullable: true, description: Why the scanner had nothing to look at}
              outcome: {$ref: '#/components/schemas/ScanOutcome'}
              incomplete:
                type: array
                description: What the scanner could not judge
                items:
                  type: object
                  required: [reason, text]
                  properties:
                    reason: {type: string, enum: [unidentified_archives, unread_system, unsupported_system, end_of_life, unknown_layers, unsupported_language, old_worker]}
                    text: {type: string}
              database_time: {type: string, format: date-time, nullable: true}
              system: {type: string, nullable: true, description: 'Such as debian 12.1; not of attached reports'}
              packages: {type: integer, description: Not of attached reports}
        failures: {type: array, items: {type: object, required: [platform, signer, time, cause]}, description: Scans whose last tries failed}
        waiting: {type: integer, description: Scans of its platforms that have no result or failure yet}
        unscanned: {type: array, items: {type: string}, description: Platforms without a report}
        absent: {type: array, items: {type: string}, description: 'Those of them that the repository does not have, as when a remote has not fetched them'}
        unverified: {type: integer, description: 'Attachments that no gate has needed yet, which may be newer reports'}
        is_cut: {type: boolean, description: 'Some reports are too long, or too many, to read'}
        is_unreadable: {type: boolean, description: 'The findings of a result could not be loaded now, so the list and the counts may be short; is_cut is set too'}
        list:
          type: array
          description: The worst first. Long reports count more than they name
          items:
            type: object
            required: [vulnerability, package, version, severity, is_fixable, fixed_in]
            properties:
              platforms: {type: array, items: {type: string}, description: Those of an index in which it was found}
    BoardImage:
      type: object
      required: [name, cells]
      properties:
        name: {type: string, description: 'The common part of the names of its repositories, such as web for dev/shop/web and prod/shop/web'}
        cells:
          type: array
          description: One for each stage, in the order of stages; null if the image is not there and has no open promotion into it
          items:
            type: object
            nullable: true
            required: [repository, newest, promotions, may_promote]
            properties:
              repository: {type: string}
              newest: {allOf: [{$ref: '#/components/schemas/NewestTag'}], nullable: true}
              promotions:
                type: array
                description: Open ones that lead here, the latest request first
                items:
                  type: object
                  required: [id, kind, tag, digest, state, short, requester, since, waits_for_you]
                  properties:
                    id: {type: string}
                    kind: {type: string}
                    tag: {type: string, nullable: true, description: The first of those that it sets}
                    tags: {type: array, items: {type: string}, description: All of them}
                    version: {$ref: '#/components/schemas/Version'}
                    digest: {type: string}
                    state: {type: string, enum: [evaluating, awaiting_approval, blocked, ready, superseded]}
                    short: {type: string, description: 'The first reason why it has not happened, in a few words'}
                    requester: {type: string}
                    since: {type: string, format: date-time}
                    waits_for_you: {type: boolean}
              may_promote: {type: boolean, description: May the caller ask for promotions of its images into the next stages}
    Readme:
      type: object
      required: [source, text, tree, is_cut]
      properties:
        source:
          type: object
          nullable: true
          required: [tag, digest, attachment]
          properties:
            tag: {type: string}
            digest: {type: string}
            attachment: {type: string, nullable: true, description: 'Its digest; null: the text is an annotation'}
            is_packed: {type: boolean, description: 'Present if the text is the README inside a Helm chart, and not an annotation. It is used if the newest image is a chart that has no attached README'}
        chart_problem: {type: string, description: 'Present if the README inside the newest chart could not be read, with the reason. The archive may have at most 4 MiB, and only its first 32 MiB are unpacked'}
        text: {type: string}
        tree:
          type: array
          description: >-
            Strings, and objects with "element" and "children", which is such a list again. Elements are heading (with
            "level"), a (with "href": http, https or mailto), ol (with "start"), and p, blockquote, ul, li, hr, br, pre,
            code, em, strong, s, table, thead, tbody, tr, th, td. Of HTML and pictures only the text stays
          items: {}
        is_cut: {type: boolean, description: 'It has more than 64 KiB or 5,000 elements, and the rest is left out'}
    Attachment:
      type: object
      description: The members from facts on are its content, which the list leaves out. Texts are cut after 500 bytes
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
        facts: {type: object, additionalProperties: {type: string}, description: 'Those that it names of format, tool, created; or of source, ref, builder, build_type, run, started, finished'}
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
        total: {type: integer}
        found: {type: integer, description: The items that match q}
        is_cut: {type: boolean, description: It has more items than total}
        last: {type: string, nullable: true, description: Ask with it for the next ones; null at the end}
    Image:
      type: object
      required: [repository, digest, media_type, tags, annotations, platforms, platform, bytes, layers, config, commit]
      properties:
        repository: {type: string}
        digest: {type: string}
        media_type: {type: string}
        type: {type: string, description: 'image, or the artifact''s type'}
        tags: {type: array, items: {type: string}, description: The tags that name it in this repository}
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
        platform: {type: string, nullable: true, description: The one that the members from here on are about}
        bytes: {type: integer, description: Of its layers}
        layers:
          type: array
          items:
            type: object
            required: [digest, bytes, command]
            properties:
              digest: {type: string}
              bytes: {type: integer}
              command: {type: string, nullable: true, description: 'The line that made it, as the image''s history has it'}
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
            digest: {type: string, description: Of the image before}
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
              description: Members of config that differ; each variable and label by itself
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
        is_cut: {type: boolean, description: 'With installed: the list of packages was cut, so the image may have it'}
        fixed_in: {type: string, nullable: true, description: 'The version of the package with the fix, if it is known'}
        repository: {type: string}
        digest: {type: string, description: Of the image that was scanned}
        tags: {type: array, items: {type: string}}
        pipeline: {type: string, nullable: true}
        stage: {type: string, nullable: true}
        runs_in: {type: array, items: {type: string}, description: The holders of leases on it}
        found_by: {type: string, description: 'A scanner of the registry, or else the signer of a report'}
        rank: {type: integer, description: 'The lower, the more urgent: first what is in a last stage or runs'}
        mended_by:
          type: object
          nullable: true
          description: >-
            The first later release in which found_by did not find it, with a database at least as new. Among the 20
            newest images of the repository, then of each earlier stage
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
    Status:
      type: object
      required: [context, reporter, state, url, description, time, until]
      properties: {state: {type: string, enum: [pending, success, failure, error]}}
    Hold:
      type: object
      required: [id, kind, reason, by, since, until]
      properties:
        kind: {type: string, enum: [freeze, quarantine, automatic]}
        platforms: {type: array, items: {type: string}, description: 'In the list of holds, for the quarantine of an index: up to 256 of the platforms that it covers and that the caller may read'}
    AuditEntry:
      type: object
      required: [number, time, raft_index, actor, kind, details, previous, from, action, object, before, after, origin]
      properties:
        from: {description: 'IP address of the client, a string; null if a node acted by itself'}
        digest: {description: 'The hash that the next record has as previous; null if parts of this one are hidden'}
        action: {type: string, description: The same as kind}
        sentence: {type: string, description: 'Describes the record in plain text; only with sentences=true'}
        object: {type: string, description: 'The changed object, or the promotion or pipeline'}
        before: {description: 'An object with the old values; null for something new'}
        after: {description: 'An object with the new values; null if it was removed'}
        origin: {description: 'An Origin if a job did it; otherwise null'}
