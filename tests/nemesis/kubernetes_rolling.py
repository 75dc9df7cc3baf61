"""Cases of test_kubernetes.py: upgrades, drains and deleted pods under pushes."""
