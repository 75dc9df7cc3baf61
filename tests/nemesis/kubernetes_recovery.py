"""Cases of test_kubernetes.py: empty volumes, recovery and restore."""
