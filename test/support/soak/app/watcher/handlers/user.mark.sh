#!/bin/sh
read -r mark
echo "handled mark $mark."
