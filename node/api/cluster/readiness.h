#ifndef NODE_API_CLUSTER_READINESS_H
#define NODE_API_CLUSTER_READINESS_H

/* Whether this node should get clients. It always needs a quorum and the log. After a start it also
 * passes two stages, each only once:
 *
 *   started --it and the members reach each other--> READY --it votes and has its content--> SAFE
 *
 * /readyz waits for the first, /readyz?safe=true for both: a program that stops the next node as
 * soon as this one is safe endangers no content. Before it is safe, the health check
 * (node/api/cluster/cluster_health.h) must also find its links to all healthy members working.
 * Neither stage waits for what cannot be had, and other problems of the cluster do not count:
 * Kubernetes sends no clients to a node that is not safe.
 *
 * One per node: a job of the first worker. */

struct exchange;
struct other_cluster;
struct readiness;
struct worker;

struct readiness *readiness_open(struct worker *first);
/* On the first worker. Handlers may use it until readiness_release(). */
void readiness_close(struct readiness *readiness, void (*closed_cb)(void *data), void *data);
/* After all workers have ended. NULL is allowed. */
void readiness_release(struct readiness *readiness);

/* Has this node stopped waiting for content from before its start? On the first worker. */
bool readiness_has_content(const struct readiness *readiness);

/* Its search for another cluster (node/api/cluster/other_cluster.h). */
struct other_cluster *readiness_other_cluster(struct readiness *readiness);

/* The answer of /readyz, on any worker: 200, or 503 with one line that says what is missing. */
void readiness_answer(struct exchange *exchange);

#endif
